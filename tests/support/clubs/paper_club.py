"""A club whose elections take paper ballots, on real nodes, in the current folder."""

from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path

from quorate_client import CastBallotOutcome, Client, GetResultsOutcome
from quorate_office.paper import Poll, marking
from quorate_office.roll.credentials import codes_in
from quorate_proto.signing.encoding import from_json
from support.clubs.electorates import PLAIN, announce_file, codes_of
from support.nodes.cluster import eventually
from support.processes import programs

HERE = Path()
MEMBERS = """\
name,group,email,weight
Ada Müller,members,ada@example.org,2
Ben Bold,members,ben@example.org,2
Cyn Clay,members,cyn@example.org,2
Dee Dunn,members,,2
Eli Eck,members,eli@example.org,2
Fay Fox,members,fay@example.org,5
Gus Gray,members,,5
"""
ADA, BEN, CYN, DEE, ELI, FAY, GUS = (line.split(",")[0] for line in MEMBERS.splitlines()[1:])
MOTION = '[[questions]]\nid = "roof"\ntext = "Renew the roof?"\nmethod = "motion"\n'
EVERY_KIND = """\
[[questions]]
id = "board"
text = "Who shall be on the board?"
choices = ["Ann", "Bo", "Cy"]
method = "plurality"
seats = 2

[[questions]]
id = "chair"
text = "Who shall chair the club?"
choices = ["Dan", "Eve", "Flo"]
method = "irv"

[[questions]]
id = "trip"
text = "Where shall we go?"
choices = ["Lake", "Hills"]
method = "score"

[[questions]]
id = "cook"
text = "How good are the cooks?"
choices = ["Hal", "Ida"]
method = "majority-judgment"
grades = ["Poor", "Fair", "Good"]
"""
_FILE = """\
name = "{name}"
groups = ["members"]
close_by_hand = true
codes = "election"
paper = {paper}
ends = {ends}
{kind}

{questions}"""
_files = count()


def import_club(members: str = MEMBERS, unit: str = "") -> None:
    Path("members.csv").write_text(members, "utf-8")
    shares = ["--weight-unit", unit] if unit else []
    words = ["roll", "import", "members.csv", "--codes", "letters.csv", "--yes", *shares]
    process = programs.run("quorate", *words)
    assert process.returncode == 0, process.stderr


def announce(
    client: Client,
    name: str,
    questions: str = MOTION,
    kind: str = f"{PLAIN}\nweighted = false",
    paper: str = "true",
) -> None:
    ends = (datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)).isoformat()
    file = Path(f"{name}.toml")
    if PLAIN in kind:
        kind += f'\ntitle = "{name}"'
    file.write_text(_FILE.format(name=name, ends=ends, kind=kind, questions=questions, paper=paper))
    announce_file(client, file)


def vote_online(client: Client, name: str, login: str, vote: list[object]) -> bool:
    """Cast a member's ballot, sealed or plain, and return whether it was accepted."""
    voter = client.voter_by_code(code=codes_of(client, HERE, name)[login])
    election_hash = client.get_election(name).sealed
    if election_hash:
        file = Path(f"{next(_files)}.ballot")
        client.seal_vote(client.get_sealed_election(name, e=election_hash), vote, file, by=voter)
        return client.cast_sealed(file).is_cast
    return client.cast_vote(name, vote, by=voter).outcome == CastBallotOutcome.COUNTED


def poll_of(client: Client, name: str, folder: Path = HERE) -> Poll:
    return Poll.of(client, codes_in(folder), name)


def mark_and_close(client: Client, name: str, *logins: str) -> Poll:
    """Mark these members as voting on paper, close the election, and return its poll."""
    poll = poll_of(client, name)
    for login in logins:
        marking.mark(poll, marking.by_login(poll, login), attempt=b"")
    client.close_election(name)
    return poll.again()


def result_of(client: Client, name: str):
    """Return the result's JSON, once there is one."""
    eventually(lambda: client.get_results(name).outcome == GetResultsOutcome.AVAILABLE, "counted")
    return from_json(client.get_results(name).result)
