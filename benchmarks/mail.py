"""How long `quorate mail invite` takes for a long roll, to an SMTP server on this machine.

    PYTHONPATH=tests .venv/bin/python benchmarks/mail.py [--voters 10000] [--nodes 3] [--shared]

Beside it, bare smtplib sends the same messages to the same server, with no queue and no sync.
With `--shared`, a folder of its own and a shared one take turns to send them, on one cluster.
"""

import argparse
import resource
import shutil
import smtplib
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from quorate_client import Client
from quorate_counting.definition import Definition
from quorate_office import sharing
from support.nodes.cluster import LocalCluster
from support.services.mail_server import MailServer

QUORATE = [sys.executable, "-c", "import sys; from quorate_cli.main import main; sys.exit(main())"]
SENDER = "vote@example.org"


def main() -> None:
    """Invite a long roll, and send the same mail again without Quorate."""
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--voters", type=int, default=10_000)
    arguments.add_argument("--nodes", type=int, default=1)
    arguments.add_argument("--shared", action="store_true")
    arguments.add_argument("--rounds", type=int, default=1)
    options = arguments.parse_args()
    voters: int = options.voters
    with (
        tempfile.TemporaryDirectory() as scratch,
        LocalCluster(Path(scratch) / "cluster", nodes=options.nodes) as cluster,
        MailServer() as server,
    ):
        folders = [Path(scratch, "unshared")]
        folders[0].mkdir()
        rows = (f"Voter Number {n},members,voter{n}@example.org" for n in range(voters))
        (folders[0] / "members.csv").write_text("\n".join(["name,group,email", *rows]))
        _quorate(folders[0], "roll", "import", "members.csv", "--codes", "letters.csv")
        _announce(cluster.folder)
        if options.shared:
            folders.append(shutil.copytree(folders[0], Path(scratch, "shared")))
            sharing.share(folders[1], cluster.folder)
        rounds = [[_invite(it, server, voters) for it in folders] for _ in range(options.rounds)]
        own_s, *shared_s = (statistics.median(each) for each in zip(*rounds, strict=True))

        began = time.monotonic()
        with smtplib.SMTP("127.0.0.1", server.port, "example.org") as smtp:
            for recipient, content in list(server.mails):
                smtp.sendmail(SENDER, recipient, content)
        bare_s = time.monotonic() - began
    print(f"bare smtplib: {bare_s:.1f} s; ratio {own_s / bare_s:.1f}")
    for each in shared_s:
        print(f"shared over unshared: {each / own_s:.2f}")


def _invite(folder: Path, server: MailServer, voters: int) -> float:
    """Return the seconds that it takes to invite everybody."""
    server.mails.clear()
    began, cpu_before_s = time.monotonic(), _children_cpu_s()
    account = ("--smtp", server.url, "--from", SENDER, "--url", "https://vote.example.org")
    _quorate(folder, "mail", "invite", "board", *account, "--again", "--yes")
    took_s, cpu_s = time.monotonic() - began, _children_cpu_s() - cpu_before_s
    if len(server.mails) != voters or len(set(server.recipients)) != voters:
        sys.exit(f"{len(server.mails)} mails arrived for {voters} voters")
    print(f"{folder.name}: {voters:,} mails in {took_s:.1f} s, with {cpu_s:.1f} s of CPU")
    return took_s


def _quorate(folder: Path, *words: str) -> None:
    command = [*QUORATE, *words, "--cluster=../cluster"]
    subprocess.run(command, cwd=folder, check=True, stdout=subprocess.DEVNULL)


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
