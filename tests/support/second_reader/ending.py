"""What everybody signs, the count, and the order in which a record is read."""

import io
import tarfile
from collections import Counter
from itertools import combinations
from typing import Any

from support.second_reader import meeting, seats, write_ins
from support.second_reader.answers import check_answer
from support.second_reader.basis import (
    WrongError,
    all_signed,
    b64,
    bytes_of,
    fits,
    head,
    jcs,
    leaf,
    must,
    parse,
    raw,
    sha,
    tag,
    u,
)
from support.second_reader.beginning import contents_of
from support.second_reader.deeds import Deeds
from support.second_reader.doubts import Doubt
from support.second_reader.results import check_readable
from support.second_reader.rules import COUNTED_HERE, People, quorum_of, result_of
from support.second_reader.shapes import BY_NODE, BY_TRUSTEE, HEAD, ROW


def wrong(archive: bytes) -> str:
    """Return what is wrong with a record, or ""."""
    try:
        Record(files_of(archive)).check()
    except WrongError as flaw:
        return str(flaw)
    except (KeyError, IndexError, TypeError, ValueError, AttributeError, tarfile.TarError) as flaw:
        return repr(flaw)
    return ""


def undecided(archive: bytes) -> list[str]:
    """Return the ids of the undecided questions of a valid record with an outcome."""
    record = Record(files_of(archive))
    record.check()
    own = [row for row in record.rows if row["object"].get("election") == b64(record.e)]
    marks = {row["object"]["number"] for row in own if row["what"] == "paper"}
    marks -= {row["number"] for row in record.ballots}
    is_done = any(row["what"] == "paper-done" for row in own)
    uncounted = [] if is_done else [record.entitled[number] for number in marks]
    withheld = [row["weight"] for row in record.ballots if row["weight"] in record.withheld]
    people = [People(len(each), sum(each)) for each in (withheld, uncounted)]
    results = [
        record.reviews[result["id"]]["result"] if result["id"] in record.reviews else result
        for result in parse(record.files["outcome.json"])["questions"]
    ]
    counted = zip(record.d["questions"], results, strict=True)
    return [it["id"] for it, result in counted if Doubt(it, result, *people).is_undecided()]


def members_copy(archive: bytes) -> bytes | None:
    """Return the members' copy of a valid full record, or None if members get the full record."""
    record = Record(files_of(archive))
    record.check()
    if len(record.steps) <= record.n or not record.has_members_copy:
        return None
    weights = {f"layer-{record.n}/weight-{weight}.list": weight for weight in record.weights}
    files = dict[str, bytes]()
    for name, data in record.files.items():
        if name in weights:
            hashes = b"".join(record.leaves[record.n, weights[name]])
            files[name.replace(".list", ".hashes")] = hashes
        else:
            files[name] = data
    return archive_of(files | {"record.json": contents_of(record.e, files)})


def archive_of(files: dict[str, bytes]) -> bytes:
    written = b""
    for name, data in files.items():
        info = tarfile.TarInfo(name)
        info.size = len(data)
        written += info.tobuf(tarfile.USTAR_FORMAT) + data + bytes(-len(data) % 512)
    written += bytes(1024)
    return written + bytes(-len(written) % 10240)


def files_of(archive: bytes) -> dict[str, bytes]:
    """Read the archive, and write it again: there is one way."""
    files: dict[str, bytes] = {}
    with tarfile.open(fileobj=io.BytesIO(archive)) as record:
        for member in record:
            found = record.extractfile(member)
            must(found is not None and member.name not in files, "a file")
            files[member.name] = found.read() if found else b""
    must(archive_of(files) == archive, "the archive is written otherwise")
    return files


class Record(Deeds):
    """All of it."""

    def check(self) -> None:
        self.contents()
        self.definition()
        self.certificates()
        self.roll()
        if self.board is not None:
            must("announcement.json" in self.files, "no announcement")
            self.check_board()
            self.layers()
        self.actions()
        published = {"outcome.json", "outcome-signatures.json"}
        must(self.outcome_row is None or published <= set(self.files), "no outcome")
        if "announcement.json" in self.files:
            self.announcement()
        if "outcome.json" in self.files:
            self.outcome()
        if self.final is not None and self.final["what"] == "annul" and self.board is not None:
            closing = self.board["actions"]["count"]
            must(self.rows.index(self.final) >= closing, "a board after the annulment")
        if "final.json" in self.files:
            self.last_word()
        must(self.used == set(self.officers), "a certificate that nobody used")

    def announcement(self) -> None:
        said = parse(self.files["announcement.json"])
        d = self.d
        box = {"sealed": "b", "to": "p"}
        deposit = {"boxes": [box], "commitments": [32], "trustee": "p"}
        accept = {"deposit?": deposit, "signature": 64, "trustee": "p"}
        shape = {"accepts": [accept], "act": ROW, "checked": BY_TRUSTEE, "nodes": BY_NODE}
        fits(said, shape, "announcement")
        must(said["act"] == self.announced, "the act of the announcement")
        self.majority(said["nodes"], tag("announced") + self.id + self.e)
        if "meeting" in d:
            must(not said["accepts"] and not said["checked"], "acceptances in a meeting")
            meeting.check_chair(d)
            return

        def accepts(j: int) -> bytes:
            given = said["accepts"][j - 1].get("deposit")
            written = b"" if given is None else jcs(given)
            return tag("trustee-accepts") + raw(d["election"]) + self.e + u(8, j) + sha(written)

        everything = sha(jcs(said["accepts"]))
        checked = tag("trustee-checked") + self.e
        must(all_signed(said["accepts"], "trustee", self.trustees, accepts) == self.n, "accepts")
        count = all_signed(
            said["checked"], "trustee", self.trustees, lambda j: checked + u(8, j) + everything
        )
        must(count == self.n, "checks")
        for j, accept_of in enumerate(said["accepts"], 1):
            must(("deposit" in accept_of) == bool(self.t), "a deposit")
            if self.t:
                self.deposit(j, accept_of["deposit"])

    def deposit(self, j: int, said: Any) -> None:
        others = [k for k in range(1, self.n + 1) if k != j]
        absent = list(combinations(others, self.t - 1))
        must(said["trustee"] == j and len(said["commitments"]) == len(absent), "commitments")
        must([box["to"] for box in said["boxes"]] == others, "boxes")
        for box in said["boxes"]:
            pieces = sum(box["to"] not in without for without in absent)
            must(len(raw(box["sealed"])) == 48 + 32 * pieces, "a box")

    def outcome(self) -> None:
        said = parse(self.files["outcome.json"])
        shape = {"actions": HEAD, "duplicates": ["s"], "invalid": ["b"], "questions": ["any"]}
        people = {"voters": "n", "weight": "n"}
        turnout = {"electorate?": people, "voted?": people}
        fits(said, {**shape, **turnout, "step": 32, "withheld": ["p"]}, "outcome")
        must(len(self.steps) == self.n + 1 and raw(said["step"]) == self.steps[-1], "the step")
        rows = [jcs(row) for row in self.rows[: said["actions"]["count"]]]
        must(head(rows) == said["actions"] and said["withheld"] == self.withheld, "the head")
        must(len(rows) >= self.board["actions"]["count"], "a head from before the close")
        is_annulled = self.final is not None and self.final["what"] == "annul"
        must(not is_annulled or jcs(self.final) not in rows, "a count after the annulment")
        self.rules(said)
        if self.is_members_copy:
            must(self.outcome_row is not None, "an outcome that no node has signed")
            self.without_votes(said)
        else:
            self.with_votes(said)
            self.count(said)
        if self.outcome_row is not None:
            signatures = parse(self.files["outcome-signatures.json"])
        elif "outcome-signatures.json" in self.files:
            raise WrongError("no act names the outcome")
        else:
            return
        fits(signatures, {"act": ROW, "nodes": BY_NODE}, "outcome-signatures")
        must(signatures["act"] == self.outcome_row, "the act of the outcome")
        must(raw(self.outcome_row["object"]["hash"]) == sha(self.files["outcome.json"]), "its hash")
        self.majority(
            signatures["nodes"], tag("outcome") + self.e + sha(self.files["outcome.json"])
        )

    def turnout(self) -> tuple[People, People]:
        """Return who voted, by the board, and who was entitled, by the roll."""
        classes = {each["weight"] for each in self.d["classes"]}
        entitled = [
            self.weight(who)
            for who in self.people.values()
            if who["group"] in self.groups and self.weight(who) in classes and not who["gone"]
            if self.admits_late or not who["late"]
        ]
        voted = [row["weight"] for row in self.ballots]
        electorate = self.presence().get("voting", People(len(entitled), sum(entitled)))
        return People(len(voted), sum(voted)), electorate

    def presence(self) -> dict[str, People]:
        """Return the totals of a meeting's vote; nothing for another election."""
        totals = self.d["meeting"]["entitled"]["presence"] if "meeting" in self.d else {}
        return {name: People(*pair) for name, pair in totals.items()}

    def rules(self, said: Any) -> None:
        """Check what both copies show: the turnout, and that casting votes decided ties."""
        voted, entitled = self.turnout()
        stated = [voted._asdict(), entitled._asdict()] if self.d["version"] >= 3 else [None, None]
        must(jcs([said.get("voted"), said.get("electorate")]) == jcs(stated), "the turnout")
        for found, question in zip(said["questions"], self.d["questions"], strict=True):
            must(question["id"] not in self.decided or found["decision"] == "tied", "no tie")

    def without_votes(self, said: Any) -> None:
        leaves = {each for weight in self.weights for each in self.leaves[self.n, weight]}
        for entry in map(raw, said["invalid"]):
            must(leaf(entry) in leaves and self.vote(entry) is None, "the invalid ones")
        for found, question in zip(said["questions"], self.d["questions"], strict=True):
            check_readable(question, found)

    def with_votes(self, said: Any) -> None:
        """Check the quorums and withdrawals, also of methods that are not counted here."""
        voted, entitled = self.turnout()
        for found, question in zip(said["questions"], self.d["questions"], strict=True):
            quorum = quorum_of(question, voted, entitled, **self.presence())
            gone = self.withdrawn[question["id"]]
            must(jcs(found.get("quorum")) == jcs(quorum), "a quorum")
            missed = quorum is not None and not quorum["met"]
            must((found.get("decision") == "no-quorum") == missed, "the decision on a quorum")
            must(jcs(found.get("withdrawn", [])) == jcs(sorted(gone)), "the withdrawn")
            must(not set(gone) & set(found.get("elected", ())), "elected after a withdrawal")
            must("casting_vote" not in found, "a casting vote in the outcome")

    def count(self, said: Any) -> None:
        votes = list[tuple[Any, int]]()
        invalid = list[str]()
        self.counted = dict[str, Any]()  # by question id, the answers and the signed result
        for weight in self.weights:
            for entry in self.lists[weight]:
                if (vote := self.vote(entry)) is None:
                    invalid.append(b64(entry))
                else:
                    votes.append((vote, weight))
        trackers = Counter(vote["tracker"] for vote, _ in votes)
        must(said["invalid"] == invalid, "the invalid ones")
        must(said["duplicates"] == sorted(t for t in trackers if trackers[t] > 1), "duplicates")
        for place, question in enumerate(self.d["questions"]):
            if question["method"] not in COUNTED_HERE:
                continue
            answers = [(vote["vote"][place], weight) for vote, weight in votes]
            gone = self.withdrawn[question["id"]]
            mine = result_of(question, answers, gone, *self.turnout(), **self.presence())
            mine |= seats.winners(question, mine, seats.tickets(question, answers, self.e))
            for name, value in mine.items():
                must(jcs(said["questions"][place].get(name)) == jcs(value), f"the count: {name}")
            self.counted[question["id"]] = answers, said["questions"][place]
            if review := self.reviews.get(question["id"]):
                write_ins.check_review(question, answers, gone, review["accepted"])
                recounted = self.recount(question["id"], review["accepted"])
                must(jcs(review["result"]) == jcs(recounted), "the count after the review")

    def recount(self, question_id: str, accepted: Any) -> dict[str, Any]:
        """Return the whole result of a question after a review of its write-ins."""
        answers, signed = self.counted[question_id]
        facts = self.withdrawn[question_id], *self.turnout()
        fields = write_ins.recount(
            self.questions[question_id], answers, accepted, self.e, *facts, **self.presence()
        )
        fields |= {name: signed.get(name) for name in ("quorum", "withdrawn")}
        return {name: value for name, value in fields.items() if value is not None}

    def vote(self, entry: bytes) -> Any:
        try:
            said = parse(entry.rstrip(b" "))
            fits(said, {"tracker": "s", "vote": ["any"]})
            letters = set("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567")
            must(len(said["tracker"]) == 32 and set(said["tracker"]) <= letters, "a tracker")
            for question, answer in zip(self.d["questions"], said["vote"], strict=True):
                if "paper" in self.d and jcs(answer) == b"0":
                    continue
                check_answer(question, answer)
        except (WrongError, ValueError, TypeError):
            return None
        return said

    def last_word(self) -> None:
        said = parse(self.files["final.json"])
        fits(said, {"act": ROW, "nodes": BY_NODE}, "final")
        must(self.final is not None and said["act"] == self.final, "the first last word")
        must(self.rows[-1] == self.final, "rows after the last word")
        upto = list(map(jcs, self.rows))
        self.majority(said["nodes"], tag("final") + self.e + bytes_of(head(upto)))
