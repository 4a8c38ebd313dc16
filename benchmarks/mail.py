"""How long `quorate mail invite` takes for a long roll, to an SMTP server on this machine.

    PYTHONPATH=tests .venv/bin/python benchmarks/mail.py [--voters 10000]

Beside it, bare smtplib sends the same messages to the same server, with no queue and no sync.
"""

import argparse
import resource
import smtplib
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from quorate_client import Client
from quorate_counting.definition import Definition
from support.cluster import LocalCluster
from support.mail_server import MailServer

QUORATE = [sys.executable, "-c", "import sys; from quorate_cli.main import main; sys.exit(main())"]
SENDER = "vote@example.org"


def main() -> None:
    """Invite a long roll, and send the same mail again without Quorate."""
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--voters", type=int, default=10_000)
    voters: int = arguments.parse_args().voters
    with (
        tempfile.TemporaryDirectory() as scratch,
        LocalCluster(Path(scratch) / "cluster", nodes=1) as cluster,
        MailServer() as server,
    ):
        rows = (f"Voter Number {n},members,voter{n}@example.org" for n in range(voters))
        Path(scratch, "members.csv").write_text("\n".join(["name,group,email", *rows]))
        _quorate(scratch, "roll", "import", "members.csv", "--codes", "letters.csv")
        _announce(cluster.folder)

        began, cpu_before_s = time.monotonic(), _children_cpu_s()
        account = ("--smtp", server.url, "--from", SENDER, "--url", "https://vote.example.org")
        _quorate(scratch, "mail", "invite", "board", *account, "--yes")
        ours_s, cpu_s = time.monotonic() - began, _children_cpu_s() - cpu_before_s
        mails = list(server.mails)
        if len(mails) != voters or len(set(server.recipients)) != voters:
            sys.exit(f"{len(mails)} mails arrived for {voters} voters")

        began = time.monotonic()
        with smtplib.SMTP("127.0.0.1", server.port, "example.org") as smtp:
            for recipient, content in mails:
                smtp.sendmail(SENDER, recipient, content)
        bare_s = time.monotonic() - began
    print(f"quorate mail invite: {voters:,} mails in {ours_s:.1f} s, with {cpu_s:.1f} s of CPU")
    print(f"bare smtplib: {bare_s:.1f} s; ratio {ours_s / bare_s:.1f}")


def _quorate(folder: str, *words: str) -> None:
    subprocess.run([*QUORATE, *words], cwd=folder, check=True, stdout=subprocess.DEVNULL)


def _announce(cluster: Path) -> None:
    question = {"id": "1", "text": "Who?", "choices": ["Ann", "Ben"], "method": "plurality"}
    ends_us = (int(time.time()) + 86_400) * 10**6
    fields = {"title": "The board", "groups": ["members"], "ends": ends_us, "questions": [question]}
    definition = Definition.from_json({"version": 1, **fields})
    with Client(cluster) as client:
        client.put_draft("board", definition)
        client.announce_election("board", definition)


def _children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


if __name__ == "__main__":
    main()
