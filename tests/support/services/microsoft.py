"""A stand-in for Microsoft 365 on loopback, built from Microsoft's documentation.

It has Entra's discovery, device code and token endpoints over HTTPS, and SMTP and IMAP servers that
check a token's user, scope and expiry. As at Microsoft, a replaced refresh token stays valid.
"""

import json
import secrets
import ssl
import time
from base64 import b64decode, urlsafe_b64encode
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler
from socketserver import StreamRequestHandler, ThreadingTCPServer
from threading import Thread
from urllib.parse import parse_qsl

from aiosmtpd.smtp import SMTP, AuthResult

from quorate_office.organisation.microsoft_account import Cloud
from support.pages.https import write_certificate
from support.services.mail_server import MailServer

APPLICATION = "00001111-aaaa-2222-bbbb-3333cccc4444"
TENANT = "aaaabbbb-0000-cccc-1111-dddd2222eeee"
USER = "ida@club.example.org"
SMTP_OFF = (
    "535 5.7.139 Authentication unsuccessful, SmtpClientAuthentication is disabled for the Mailbox."
)
_SEND = "https://outlook.office.com/SMTP.Send"
_READ = "https://outlook.office.com/IMAP.AccessAsUser.All"
_DEVICE_GRANT = "urn:ietf:params:oauth:grant-type:device_code"


def refusal(error, number):
    description = f"AADSTS{number}: Refused.\r\nTrace ID: {secrets.token_hex()}"
    return {"error": error, "error_description": description, "error_codes": [number]}


class Microsoft:
    """One tenant with one application and one user.

    Attributes:
        answer: The user's response to a device code: None (none yet), USER, or a `refusal`.
        is_down: Whether Entra answers 503.
        smtp_refusal: If set, the reply to every login at the SMTP server.
        lifetime_s: The lifetime of new access tokens.
        issued: Every token that was ever issued.
        renewals: How many refresh tokens were redeemed.
        inbox: The messages that IMAP finds.
    """

    def __init__(self, folder):
        write_certificate(folder, ["localhost"])
        self._ca = str(folder / "web.pem")
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(self._ca, folder / "web.key")
        self.answer = USER
        self.is_down = False
        self.smtp_refusal = ""
        self.lifetime_s = 3600
        self.issued = []
        self.renewals = 0
        self.inbox = []
        self.access_tokens = {}
        self.refresh_tokens = {}
        self._codes = {}

    def __enter__(self):
        with ExitStack() as stack:
            self.smtp = stack.enter_context(_Smtp(self))
            entra = stack.enter_context(_Server(self, _Entra))
            imap = stack.enter_context(_Server(self, _Imap))
            self._stack = stack.pop_all()
        self.cloud = Cloud(
            f"https://localhost:{entra.port}",
            f"smtp://localhost:{self.smtp.port}",
            f"imaps://localhost:{imap.port}",
            self._ca,
        )
        return self

    def __exit__(self, *_):
        self._stack.close()

    def revoke(self):
        """End every session, as a change of the password does."""
        self.access_tokens.clear()
        self.refresh_tokens.clear()

    def accepts(self, response, scope):
        """Return whether an XOAUTH2 response has the user's unexpired token for this scope."""
        user, bearer, *_ = response.decode().split("\1")
        scopes, expires = self.access_tokens.get(bearer.removeprefix("auth=Bearer "), ((), 0))
        return user == f"user={USER}" and scope in scopes and time.time() < expires

    def respond(self, path, form):
        _, tenant, endpoint = path.split("/", 2)
        base = f"{self.cloud.authority}/{TENANT}"
        if tenant != TENANT:
            return refusal("invalid_tenant", 90002)
        if endpoint == "v2.0/.well-known/openid-configuration":
            return {
                "issuer": f"{base}/v2.0",
                "authorization_endpoint": f"{base}/oauth2/v2.0/authorize",
                "device_authorization_endpoint": f"{base}/oauth2/v2.0/devicecode",
                "token_endpoint": f"{base}/oauth2/v2.0/token",
            }
        if form["client_id"] != APPLICATION:
            return refusal("unauthorized_client", 700016)
        if endpoint == "oauth2/v2.0/devicecode":
            code = secrets.token_urlsafe()
            self._codes[code] = form["scope"].split()
            return {
                "user_code": "F7KQ2XJ9B",
                "verification_uri": f"{base}/devicelogin",
                "device_code": code,
                "expires_in": 900,
                "interval": 1,
            }
        return self._redeem(form)

    def _redeem(self, form):
        if form["grant_type"] == _DEVICE_GRANT:
            if self.answer != USER:
                return self.answer or refusal("authorization_pending", 70016)
            return self._issue(self._codes.pop(form["device_code"]))
        requested = set(form["scope"].split())
        granted = self.refresh_tokens.get(form["refresh_token"], ())
        if not requested.issubset(granted):
            return refusal("invalid_grant", 700082)
        self.renewals += 1
        return self._issue(form["scope"].split())

    def _issue(self, scopes):
        access = secrets.token_urlsafe(900)
        refresh = secrets.token_urlsafe(600)
        self.issued += [access, refresh]
        self.access_tokens[access] = scopes, time.time() + self.lifetime_s
        self.refresh_tokens[refresh] = scopes
        claims = {"aud": APPLICATION, "sub": "1", "tid": TENANT, "preferred_username": USER}
        tokens = {
            "token_type": "Bearer",
            "scope": " ".join(scopes),
            "expires_in": self.lifetime_s,
            "access_token": access,
            "id_token": f"e30.{urlsafe_b64encode(json.dumps(claims).encode()).decode()}.",
        }
        if "offline_access" in scopes:
            tokens["refresh_token"] = refresh
        return tokens


class _Server(ThreadingTCPServer):
    def __init__(self, microsoft, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.microsoft = microsoft
        self.port = self.server_address[1]
        self.socket = microsoft.tls.wrap_socket(self.socket, server_side=True)
        Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class _Entra(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        form = dict(parse_qsl(body.decode()))
        microsoft = self.server.microsoft
        if microsoft.is_down:
            self.send_error(503)
            return
        answer = microsoft.respond(self.path, form)
        self.send_response(400 if "error" in answer else 200)
        content = json.dumps(answer).encode()
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST  # noqa: N815

    def log_message(self, *_):
        pass


class _Imap(StreamRequestHandler):
    def handle(self):
        microsoft = self.server.microsoft
        write = self.wfile.write
        is_logged_in = False
        write(b"* OK The Microsoft Exchange IMAP4 service is ready.\r\n")
        for line in self.rfile:
            tag, command, *_ = line.split()
            if command == b"AUTHENTICATE":
                write(b"+ \r\n")
                is_logged_in = microsoft.accepts(b64decode(self.rfile.readline()), _READ)
            if not is_logged_in and command not in {b"CAPABILITY", b"LOGOUT"}:
                write(b"%s NO %s failed.\r\n" % (tag, command))
                continue
            inbox = list(enumerate(microsoft.inbox, 1))
            answers = {
                b"CAPABILITY": b"* CAPABILITY IMAP4rev1 AUTH=PLAIN AUTH=XOAUTH2\r\n",
                b"EXAMINE": b"* %d EXISTS\r\n" % len(inbox),
                b"SEARCH": b"* SEARCH%s\r\n" % b"".join(b" %d" % number for number, _ in inbox),
                b"FETCH": b"".join(
                    b"* %d FETCH (BODY[]<0> {%d}\r\n%s)\r\n" % (number, len(mail), mail)
                    for number, mail in inbox
                ),
                b"LOGOUT": b"* BYE\r\n",
            }
            write(answers.get(command, b"") + tag + b" OK done\r\n")


class _LongLines(SMTP):
    line_length_limit = 12_288  # RFC 4954 section 4


class _Smtp(MailServer):
    def __init__(self, microsoft):
        super().__init__(tls_context=microsoft.tls, require_starttls=True, auth_required=True)
        self._microsoft = microsoft
        self._controller.factory = lambda: _LongLines(self, **self._controller.SMTP_kwargs)

    async def auth_XOAUTH2(self, server, _words):  # noqa: N802
        response = await server.challenge_auth("")
        reply = self._microsoft.smtp_refusal
        if not reply and self._microsoft.accepts(response, _SEND):
            return AuthResult(success=True)
        reply = reply or "535 5.7.3 Authentication unsuccessful"
        return AuthResult(success=False, handled=False, message=reply)

    async def handle_DATA(self, server, session, envelope):  # noqa: N802
        if envelope.mail_from != USER:
            return f"554 5.2.252 SendAsDenied; {USER} not allowed to send as {envelope.mail_from};"
        return await super().handle_DATA(server, session, envelope)
