"""The data of a published result: the election's definition and its counts.

A `Publication` is the input of every page, certificate and export. `Publication.read` makes one
from the result that a node returns, and `doubting` adds the ballots that its count lacks.
"""

import json
from base64 import urlsafe_b64decode
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256
from typing import Any, Literal, NamedTuple, cast

from quorate_counting.answers import pack
from quorate_counting.counter import count
from quorate_counting.decision import with_casting_vote
from quorate_counting.definition import Definition
from quorate_counting.doubts import Doubts, assess
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.rules import Headcount
from quorate_counting.write_ins import with_new_names


class Remark(NamedTuple):
    """A text that an officer has added after the result. `officer` is "" if they have no name."""

    text: str
    at_us: int
    officer: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Corrections:
    """The changes that officers have made since the announcement.

    Times are microseconds since 1970 UTC.

    Attributes:
        added: the members who were added to the electorate.
        rekeyed: the codes that were replaced.
        may_be_blocked: `rekeyed` also counts the codes that members lost by changing groups.
        disputed: the ballots and paper marks that their members disown. The ballots still count.
        disputed_marks: how many of those are marks; None if that is no longer known.
        notices: each text on the ballot, with its time.
        extensions_us: each later end that was set.
        closed_early: an officer ended the voting before the last of those ends.
        restored_to_us: a restore lost the ballots that came after this time; 0 without one.
        remarks: what officers have added after the result, oldest first.
    """

    added: int = 0
    rekeyed: int = 0
    disputed: Headcount = field(default_factory=Headcount)
    disputed_marks: int | None = 0
    notices: tuple[tuple[str, int], ...] = ()
    extensions_us: tuple[int, ...] = ()
    closed_early: bool = False
    restored_to_us: int = 0
    remarks: tuple[Remark, ...] = ()
    may_be_blocked: bool = field(default=False, compare=False)

    def __bool__(self) -> bool:
        return self != Corrections()


@dataclass(frozen=True, slots=True, kw_only=True)
class PaperCount:
    """The paper ballots in a result.

    A *mark* records that a member votes on paper. It counts as a ballot only once the tellers
    have entered a paper for it.
    """

    ballots: int = 0
    marks: int = 0
    late_marks: int = 0
    """The marks that came after online voting had ended."""
    uncounted: int = 0
    """The marks without a paper, if the deadline passed before the tellers had finished."""

    @property
    def missing(self) -> int:
        """The marks without a paper."""
        return self.marks - self.ballots


Finality = Literal["", "provisional", "final"]
RoundStage = Literal["announced", "open", "over", "provisional", "annulled"]


@dataclass(frozen=True, slots=True, kw_only=True)
class OtherRound:
    """A run-off of an election, or the round that a run-off follows.

    Attributes:
        name: the name of its election.
        read_token: in base64, if it is for members only and a link to it shall carry that.
        publication: a run-off's result, once it is published.
    """

    name: str
    title: str
    stage: RoundStage
    annulled_because: str = ""
    read_token: str = field(default="", repr=False)
    publication: "Publication | None" = None


@dataclass(frozen=True, slots=True)
class Publication:
    """An election's results, one for each question of its definition.

    Attributes:
        voted: the number of ballots.
        content: the result's canonical JSON. Empty if the election ends too late for a JSON
            number, and for a publication `from_counts`.
        committed: the result's hash is in the replicated log, and a node that counts another result
            stops. This holds for every election that officers announce.
        about_sealed: sentences on a sealed (secret) election: its fingerprint, who held its keys,
            and then any irregularities and whether it is final. Empty for any other election.
        finality: what the last of those sentences says; "" if none says whether it is final.
        electorate: everybody who was entitled at any time while voting was open, if known.
        voted_weight: the sum of the weights of those who voted, if known.
        opened_us: when voting opened, in microseconds since 1970 UTC; 0 if unknown.
        closed_us: when it closed, which officers may have changed; 0 if unknown.
        corrections: what officers have changed since the announcement.
        heading: the title of a meeting's vote; "" for any other election. It is needed because the
            definition of a secret vote in a meeting has only the vote's name.
        paper: the paper ballots, if the election allowed any. `voted` includes them.
        tellers: the people who counted the paper ballots, if known. Only the certificate names
            them.
        recounts: the id and the signed result of each question whose write-ins are reviewed.
        earlier_round: the round whose run-off this is, if that was looked up.
        later_rounds: its run-offs so far, if they were looked up.
        result_page: the address at which links to those rounds point, if there is one.
        withheld_weights: the weights whose ballots stay unopened, if a count by weight has any.
        all_voted: it closed at `closed_us` because all had voted.
    """

    name: str
    definition: Definition
    results: tuple[Result, ...]
    voted: int
    content: bytes = b""
    committed: bool = False
    about_sealed: tuple[str, ...] = ()
    finality: Finality = ""
    electorate: Headcount | None = None
    voted_weight: int | None = None
    opened_us: int = 0
    closed_us: int = 0
    corrections: Corrections = field(default_factory=Corrections)
    heading: str = ""
    paper: PaperCount | None = None
    tellers: tuple[str, ...] = ()
    recounts: tuple[tuple[str, bytes], ...] = ()
    earlier_round: OtherRound | None = None
    later_rounds: tuple[OtherRound, ...] = ()
    result_page: str = ""
    all_voted: bool = False
    withheld_weights: tuple[int, ...] = ()

    @classmethod
    def read(  # noqa: PLR0913 - the optional facts are keywords
        cls,
        name: str,
        definition: Definition,
        content: bytes,
        *,
        committed: bool,
        electorate: Headcount | None = None,
        casting_votes: Mapping[str, bool] | None = None,
        write_ins: Mapping[str, bytes] | None = None,
    ) -> "Publication":
        """Parse a node's result. Raises ValueError if it does not fit the definition.

        `electorate` serves for a result that does not state its own. `casting_votes` says, by
        question id, whether the chair voted yes. They change `results`, but not `content`: a
        casting vote follows the committed count. So do `write_ins`; see `reviewed`.
        """
        document = cast("dict[str, Any]", json.loads(content))
        written_results = cast("Sequence[Mapping[str, object]]", document["questions"])
        results: list[Result] = []
        for question, written_result in zip(definition.questions, written_results, strict=True):
            result = Result.from_json(question, written_result)
            if casting_votes and question.id in casting_votes:
                result = with_casting_vote(question, result, yes=casting_votes[question.id])
            results.append(result)
        if stated_electorate := document.get("electorate"):
            electorate = Headcount(
                int(stated_electorate["voters"]), int(stated_electorate["weight"])
            )
        publication = cls(
            name=name,
            definition=definition,
            results=tuple(results),
            voted=int(document["voted"]),
            content=content,
            committed=committed,
            electorate=electorate,
            voted_weight=int(document["voted_weight"]) if "voted_weight" in document else None,
            paper=PaperCount(**document["paper"]) if "paper" in document else None,
        )
        return publication.reviewed(write_ins or {})

    @classmethod
    def from_counts(cls, name: str, definition: Definition, counts: Sequence[int]) -> "Publication":
        """Return the publication of a single-choice election, from its counts alone.

        Ties stand, because the seed of the lot is not known here.
        """
        [question] = definition.questions
        profile = {pack(question, (choice,)): votes for choice, votes in enumerate(counts)}
        result = count(replace(question, ties="none"), profile, b"")
        return cls(name, definition, (result,), sum(counts))

    def reviewed(self, write_ins: Mapping[str, bytes]) -> "Publication":
        """Return the publication with the results of a review of write-ins. Raises ValueError.

        `write_ins` has those results by question id. Call `doubting` afterwards.
        """
        results = list(self.results)
        for index, question in enumerate(self.definition.questions):
            if question.id in write_ins:
                recounted = Result.from_json(question, json.loads(write_ins[question.id]))
                results[index] = _with_emptied(recounted, signed=results[index])
        return replace(self, results=tuple(results), recounts=tuple(sorted(write_ins.items())))

    def with_unlike(
        self, votes_by_id: Mapping[str, Mapping[str, int]], *, at_most: bool = False
    ) -> "Publication":
        """Return the publication with each question's `WriteIns.unlike`, given by name."""
        results = (
            result.with_unlike(question, votes_by_id.get(question.id, {}), at_most=at_most)
            for question, result in self.counted
        )
        return replace(self, results=tuple(results))

    def with_excess(self, votes_by_id: Mapping[str, int]) -> "Publication":
        """Return the publication with each question's `WriteIns.excess`, as far as it is known."""
        results = (
            result.with_excess(votes_by_id.get(question.id)) for question, result in self.counted
        )
        return replace(self, results=tuple(results))

    def doubting(self, doubts: Doubts) -> "Publication":
        """Return the publication as it is shown beside the ballots that its count lacks.

        Those are withheld and lost ballots, and absent papers; see `doubts.py`. They change
        `results`, but not `content`.
        """
        results = (
            assess(question, result, doubts, weighted=self.definition.is_weighted(question)).result
            for question, result in self.counted
        )
        uncounted = 0 if doubts.is_paper_done else doubts.papers.voters
        paper = replace(self.paper, uncounted=uncounted) if self.paper else None
        return replace(self, results=tuple(results), paper=paper)

    @property
    def undecided(self) -> tuple[Question, ...]:
        """The questions whose outcome write-ins, or withheld or uncounted ballots could change."""
        return tuple(
            question for question, result in self.counted if result.decision == "undecided"
        )

    @property
    def irregularities(self) -> tuple[str, ...]:
        """The sentences of `about_sealed` on ballots that did not count.

        The last one is left out if it is on `withheld_weights`. Each document words those itself,
        with its organisation's word for shares.
        """
        sentences = self.about_sealed[2:-1] if self.finality else self.about_sealed[2:]
        return sentences[:-1] if self.withheld_weights else sentences

    @property
    def has_had_runoff(self) -> bool:
        """Whether voting in a run-off is over."""
        return any(runoff.stage in {"over", "provisional"} for runoff in self.later_rounds)

    @property
    def has_unreviewed(self) -> bool:
        """Whether there are written names that no officer has reviewed."""
        return any(result.unreviewed for result in self.results)

    @property
    def awaits_review(self) -> bool:
        """Whether a question with such names is undecided. Only `doubting` finds that out."""
        return any(result.write_ins and result.write_ins.could_change for result in self.results)

    @property
    def has_heads(self) -> bool:
        """Whether `voted` is known. Of a show of hands, only the weights may have been recorded."""
        return bool(self.voted) or not self.definition.by_hands

    @property
    def has_weights(self) -> bool:
        """Whether a rule uses weights, and they are known.

        Of a show of hands, only the number of hands may have been recorded.
        """
        definition = self.definition
        if not definition.by_hands:
            return definition.uses_weights
        for question in definition.questions:
            if definition.is_weighted(question):
                return True
            # A quorum of attendance takes its weights from the meeting, and not from the hands.
            quorum = question.quorum
            if quorum and quorum.counts == "ballots" and quorum.by != "heads":
                return True
        return False

    @property
    def title(self) -> str:
        """The election's title, or else its name."""
        return self.heading or self.definition.title or self.name

    @property
    def digest(self) -> str:
        """The SHA-256 of `content`, in hexadecimal; "" if there is none."""
        return sha256(self.content).hexdigest() if self.content else ""

    @property
    def content_with_recounts(self) -> str:
        """The JSON that a voter's browser checks: `content`, with any recounts as `write_ins`."""
        if not self.recounts:
            return self.content.decode()
        recounts = {question_id: json.loads(recount) for question_id, recount in self.recounts}
        return json.dumps(json.loads(self.content) | {"write_ins": recounts})

    @property
    def definition_hash(self) -> str:
        """The definition's hash, or a sealed election's hash, in hexadecimal; "" if unknown."""
        if not self.content:
            return ""
        unpadded_base64 = json.loads(self.content).get("definition", "")
        return urlsafe_b64decode(f"{unpadded_base64}==").hex()

    @property
    def vouched(self) -> str:
        """A sentence on who vouches for the digest."""
        if self.recounts:  # a review never changes `content`
            return "This is the hash of the count before the review of write-ins."
        if self.about_sealed:
            return (
                "A majority of the nodes has signed this count; its record has all that it needs."
            )
        if self.committed:
            return "This is the result that the cluster has committed; its audit log names it."
        return "Every node counts this result by itself."

    @property
    def counted(self) -> Sequence[tuple[Question, Result]]:
        """Each question with its result. Accepted write-ins are among the question's choices."""
        pairs = zip(self.definition.questions, self.results, strict=True)
        return [(with_new_names(question, result), result) for question, result in pairs]


def _with_emptied(recounted: Result, *, signed: Result) -> Result:
    """Return a reviewed result with `WriteIns.emptied`, so that spoilt papers keep their name."""
    if recounted.write_ins is None:
        return recounted
    write_ins = replace(recounted.write_ins, emptied=recounted.void - signed.void)
    return replace(recounted, write_ins=write_ins)
