"""A real SMTP server on loopback, whose failures a test scripts."""

import asyncio
from collections import defaultdict
from email import message_from_bytes, policy

from aiosmtpd.controller import Controller

from support.nodes.cluster import free_ports

HANG_UP = "hang up"


class MailServer:
    """Stores the mails that it accepts in `mails`.

    `script[step, address]` lists what happens instead of success, once each: a reply, HANG_UP, or
    a function that is called and returns one of these or None. The steps are MAIL (with an empty
    address), RCPT and DATA. After HANG_UP at DATA, the server has kept the mail.
    """

    def __init__(self, port=None, host="127.0.0.1", **options):
        self.mails = []
        self.script = defaultdict(list)
        self.port = port or free_ports(1)
        self.url = f"smtp://{host}:{self.port}"
        self._controller = Controller(
            self, host, self.port, server_hostname="mail.test", ready_timeout=60, **options
        )

    def __enter__(self):
        self._controller.start()
        return self

    def __exit__(self, *_):
        asyncio.run_coroutine_threadsafe(_end_sessions(), self._controller.loop).result(60)
        self._controller.stop()

    @property
    def recipients(self):
        return [recipient for recipient, _ in self.mails]

    def to(self, address):
        """Return the parsed mails to an address."""
        contents = (content for recipient, content in self.mails if recipient == address)
        return [message_from_bytes(content, policy=policy.default) for content in contents]

    def _scripted(self, server, step, address=""):
        script = self.script[step, address]
        action = script.pop(0) if script else None
        if callable(action):
            action = action()
        if action == HANG_UP:
            server.transport.abort()
        return action

    async def handle_MAIL(self, server, _session, envelope, address, _options):  # noqa: N802
        reply = self._scripted(server, "MAIL")
        if not reply:
            envelope.mail_from = address
        return reply or "250 OK"

    async def handle_RCPT(self, server, _session, envelope, address, _options):  # noqa: N802
        reply = self._scripted(server, "RCPT", address)
        if not reply:
            envelope.rcpt_tos.append(address)
        return reply or "250 OK"

    async def handle_DATA(self, server, _session, envelope):  # noqa: N802
        [recipient] = envelope.rcpt_tos
        reply = self._scripted(server, "DATA", recipient)
        if reply in {None, HANG_UP}:
            self.mails.append((recipient, envelope.original_content))
        return reply or "250 2.0.0 queued"


async def _end_sessions():
    """Let the sessions see that their clients have gone, so that no socket is left open."""
    if sessions := asyncio.all_tasks() - {asyncio.current_task()}:
        await asyncio.wait(sessions, timeout=5)


def text_of(mail, kind="plain"):
    return mail.get_body((kind,)).get_content().replace("\r\n", "\n")
