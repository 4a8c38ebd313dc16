"""The state of an announced election or a set, and the one step that its officers take next."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Literal

from quorate_client import (
    ElectionDetails,
    ElectionSet,
    ElectionState,
    GetResultsOutcome,
    NotFound,
    SealedElection,
)
from quorate_client.validation import from_microseconds
from quorate_common.sample_members import is_practice
from quorate_counting.publishing.corrections import swayed_by_disputes
from quorate_counting.publishing.publication import Publication
from quorate_counting.questions import Question
from quorate_office.election_sets import HalfDone, is_part, require_announced
from quorate_office.elections import set_state
from quorate_office.elections.runoff import needs_runoff
from quorate_office.elections.state import AnnouncedElection
from quorate_office.jobs.mail_status import MailState
from quorate_office.publishing import read_publication
from quorate_office.results.rounds import with_rounds
from quorate_office.sealed.actions import signed_pages
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.booth_manifest import MANIFEST, PATH, hash_of
from quorate_web.desk.mail.mail_state import mail_state
from quorate_web.desk.request import DeskContext
from quorate_web.server.static_files import static_files

NextStep = Literal[
    "resume",
    "held",
    "uncountable",
    "signatures",
    "invite",
    "wait",
    "follow",
    "paper",
    "counting",
    "open",
    "trustees",
    "publish",
    "casting-vote",
    "write-ins",
    "tell",
    "confirm",
    "runoff",
    "certificate",
    "none",
]
"""The steps that a page can offer. `desk/status.html` has the heading and the text of each."""
_STEPS_OF_THE_WHOLE = {
    "held",
    "resume",
    "signatures",
    "invite",
    "wait",
    "open",
    "publish",
    "tell",
    "confirm",
}
"""The steps that are taken for all parts of a set at once."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ElectionStatus(AnnouncedElection):
    """What the desk knows about an election.

    Attributes:
        has_runoff: whether its run-off has been announced.
        runoff_name: the name of that run-off.
        has_page_changed: whether the signed page hash is not that of this version's booth.
        signs_in: whether members can sign in, and so need no invitation.
        parts: those of a set; see `SetStatus`.
    """

    mail: MailState
    has_runoff: bool
    has_page_changed: bool = False
    signs_in: bool = False
    runoff_name: str = ""
    parts: Sequence["ElectionStatus"] = ()

    @property
    def is_part(self) -> bool:
        """Whether it is one part of a set."""
        return is_part(self.details.election)

    @property
    def offered(self) -> set[str]:
        """The allowed actions that are on its own page."""
        return self.allowed - set_state.WHOLE_ACTIONS if self.is_part else self.allowed

    @property
    def has_result(self) -> bool:
        """Whether its result is published."""
        return self.publication is not None

    @property
    def has_ballots_left(self) -> bool:
        """Whether any voter has not voted."""
        turnout = self.details.election.turnout
        return turnout.voted < turnout.eligible

    @property
    def is_invited(self) -> bool:
        """Whether every voter has been sent a mail or a letter."""
        election = self.details.election
        if election.meeting:  # a meeting's vote needs no invitation
            return True
        if 0 < election.turnout.eligible <= self.mail.letters_printed:
            return True
        if self.mail.is_invitation_starting:
            return True
        if self.mail.batches:
            return self.mail.invited and not self.mail.letters_due
        # The desk has sent no mail. A ballot then shows that voters were reached in another way.
        if election.turnout.voted == 0:
            return False
        return self.signs_in or not self.mail.letters_printed

    @property
    def is_practice(self) -> bool:
        """Whether its voters are sample members."""
        return is_practice(self.details.election.groups)

    @property
    def is_mailed(self) -> bool:
        """Whether members were invited by e-mail, and so can be told of a change."""
        return self.mail.invited and not self.details.election.meeting

    @property
    def is_told(self) -> bool:
        """Whether the members have been sent the result. A meeting hears it in the hall."""
        return self.mail.results_sent or bool(self.details.election.meeting)

    @property
    def may_forget_mail(self) -> bool:
        """Whether it is finished, and has mail records that no sender is using."""
        is_finished = self.is_deleted or "delete" in self.allowed
        return is_finished and bool(self.mail.batches) and not self.mail.running

    @property
    def is_disputed(self) -> bool:
        """Whether disputed ballots may have changed an outcome."""
        return self.publication is not None and bool(swayed_by_disputes(self.publication))

    @property
    def complaints_until(self) -> datetime | None:
        """The end of the time for complaints, if the result is provisional and has such a time."""
        if self.sealed is None or self.stage != "PROVISIONAL":
            return None
        if not self.sealed.definition.complaints_s:
            return None
        return from_microseconds(self.sealed.response.complaints_until_us)

    @property
    def takes_corrections(self) -> bool:
        """Whether its page offers corrections. Those of a meeting are on the meeting's pages."""
        election = self.details.election
        if election.meeting or "extend" not in self.allowed:
            return False
        return bool(election.electorate or election.members_only)

    @property
    def may_dispute(self) -> bool:
        """Whether it can have ballots, and a dispute can still be noted."""
        return self.state != "ANNOUNCED" and "annul" in self.allowed

    @property
    def next_step(self) -> NextStep:
        """The most urgent step."""
        for step, is_due in self.steps.items():
            if is_due:
                return step
        return "certificate"

    @property
    def offered_step(self) -> NextStep:
        """The step on its own page. A part has none while the next is for the whole set."""
        step = self.next_step
        return "follow" if self.is_part and step in _STEPS_OF_THE_WHOLE else step

    @property
    def steps(self) -> dict[NextStep, bool]:
        """Whether each step is due, the most urgent first."""
        return {
            "none": self.state == "ANNULLED",
            "resume": self.sealed is not None and self.sealed.is_on_hold,
            "held": self.may_lack_ballots,
            "uncountable": self.sealed is not None and self.sealed.is_uncountable,
            "signatures": self.stage == "ANNOUNCED",
            "invite": self.is_running and not self.is_invited,
            "wait": self.state == "ANNOUNCED",
            "follow": self.is_running,
            "paper": self.awaits_paper,
            "open": self.is_held and self.stage in {"OPENING", "COUNTED"},
            "trustees": self.stage == "OPENING",
            "publish": "publish" in self.allowed,
            "counting": self.publication is None,
            "casting-vote": bool(self.tied),
            "write-ins": self.awaits_review,
            "tell": self.stage == "PROVISIONAL" and not self.is_told,
            "confirm": self.stage == "PROVISIONAL",
            "runoff": self.needs_runoff and not self.has_runoff,
        }


@dataclass(frozen=True, slots=True, kw_only=True)
class SetStatus(ElectionStatus):
    """A set as one election, without a result of its own. `sealed` is its slowest part's."""

    @property
    def standing(self) -> list[ElectionStatus]:
        """The parts that are not annulled."""
        return set_state.standing(self.parts)

    @property
    def allowed(self) -> set[str]:
        """The actions that officers can take on all parts at once."""
        return set_state.allowed_actions(self.parts)

    @property
    def half_done(self) -> HalfDone | None:
        """The step that has reached only some parts."""
        return set_state.half_done(self.parts)

    @property
    def latest_end(self) -> datetime:
        """The end to which an interrupted extension has moved some parts."""
        return set_state.latest_end(self.parts)

    @property
    def has_result(self) -> bool:
        """Whether every part that stands has its result."""
        return self.state == "PUBLISHED"

    @property
    def needs_key(self) -> bool:
        """Whether any part waits for the officer's key."""
        return any(part.needs_key for part in self.parts)

    @property
    def may_review(self) -> bool:
        """Whether any part has write-ins that an officer can still review."""
        return any(part.may_review for part in self.parts)

    @property
    def tied(self) -> list[Question]:
        """The motions of all parts that wait for the chair's casting vote."""
        return [question for part in self.parts for question in part.tied]

    @property
    def is_disputed(self) -> bool:
        """Whether disputed ballots may have changed any part's outcome."""
        return any(part.is_disputed for part in self.parts)

    @property
    def complaints_until(self) -> datetime | None:
        """The end of the last part's time for complaints."""
        return max(filter(None, (part.complaints_until for part in self.parts)), default=None)

    @property
    def has_ballots_left(self) -> bool:
        """Whether any voter has not cast all their ballots."""
        return any(part.has_ballots_left for part in self.standing)

    @property
    def takes_corrections(self) -> bool:
        """Whether its page offers corrections."""
        return "extend" in self.allowed

    @property
    def may_dispute(self) -> bool:
        """Whether a dispute can still be noted in any part."""
        return any(part.may_dispute for part in self.parts)

    @property
    def steps(self) -> dict[NextStep, bool]:
        """Whether each step is due for any part. Only the whole set has invitations."""
        of_parts = [part.steps for part in self.standing]
        if not of_parts:
            return {"none": True}
        steps = {step: any(due[step] for due in of_parts) for step in of_parts[0]}
        steps["invite"] = self.is_running and not self.is_invited
        return steps


async def read_status(ctx: DeskContext, name: str) -> ElectionStatus:
    """Return the status of an election or a set. Raises NotFound, and Refused if interrupted."""
    try:
        details = await ctx.client.get_election_details(name, as_officer=True)
    except NotFound:
        election_set = await ctx.client.find_set(name)
        if election_set is None or election_set.name != name:
            raise
        return await _read_set_status(ctx, election_set)
    mail = await mail_state(ctx, details.election)
    return await _read_election_status(ctx, details, mail, checks_page=not details.election.part_of)


async def _read_set_status(ctx: DeskContext, election_set: ElectionSet) -> SetStatus:
    require_announced(election_set)
    if not election_set.parts:
        raise NotFound(f"{election_set.name} is annulled")
    mail = await mail_state(ctx, election_set.as_election())
    parts = list[ElectionStatus]()
    for part in election_set.parts:  # in turn, since the nodes limit one client's parallel reads
        details = await ctx.client.get_election_details(part.name, as_officer=True)
        parts.append(await _read_election_status(ctx, details, mail, checks_page=False))
    slowest = set_state.slowest(parts)
    # The page's hash is signed part by part, so the last has it only if all have.
    last = (set_state.standing(parts) or parts)[-1]
    return SetStatus(
        details=set_state.whole_details(election_set, parts),
        sealed=slowest.sealed,
        state=slowest.state,
        publication=None,
        mail=mail,
        has_page_changed=last.is_running and await _has_page_changed(ctx, last.sealed),
        signs_in=slowest.signs_in,
        has_runoff=False,
        parts=parts,
    )


async def _read_election_status(
    ctx: DeskContext, details: ElectionDetails, mail: MailState, *, checks_page: bool
) -> ElectionStatus:
    election = details.election
    name = election.name
    sealed = None
    if election.sealed:
        sealed = await ctx.client.get_sealed_election(name, e=election.sealed)
    state, publication = await _state(ctx, details, sealed)
    if publication is not None and needs_runoff(publication):
        publication = await ctx.desk.run(
            partial(with_rounds, publication=publication, result_page="/election")
        )
    runoff = _runoff_name(publication)
    serves_page = checks_page and state in {"ANNOUNCED", "OPEN"}
    return ElectionStatus(
        details=details,
        sealed=sealed,
        state=state,
        publication=publication,
        mail=mail,
        has_page_changed=serves_page and await _has_page_changed(ctx, sealed),
        signs_in=bool(ctx.desk.organisation.sign_in),
        has_runoff=bool(runoff),
        runoff_name=runoff,
    )


def _runoff_name(publication: Publication | None) -> str:
    """Return the name of the first run-off that is not annulled, or ""."""
    runoffs = publication.later_rounds if publication else ()
    return next((runoff.name for runoff in runoffs if runoff.stage != "annulled"), "")


async def _has_page_changed(ctx: DeskContext, sealed: SealedElection | None) -> bool:
    """Return whether the voting page that is served differs from the one that was signed."""
    if sealed is None or ctx.is_refresh:  # the check reads the whole audit log
        return False
    signed = await ctx.desk.run(lambda client: signed_pages(client, sealed.definition))
    served = hash_of(static_files()[f"/{PATH}{MANIFEST}"].content)
    return signed[-1] not in {"", to_base64(served)}


async def _state(
    ctx: DeskContext, details: ElectionDetails, sealed: SealedElection | None
) -> tuple[str, Publication | None]:
    """Return the name of the election's state, or COUNTING, and its result if that is published."""
    name = details.election.name
    state = ElectionState(details.election.state)
    if state not in {ElectionState.CLOSED, ElectionState.PUBLISHED}:
        return state.name, None
    if details.election.paper.awaited or (sealed is not None and state == ElectionState.CLOSED):
        return state.name, None
    results = await ctx.client.get_results(name)
    if results.outcome == GetResultsOutcome.COUNTING:
        return "COUNTING", None
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return state.name, None
    return "PUBLISHED", read_publication(name, results, details, sealed=sealed)


async def find_election(ctx: DeskContext, name: str) -> Election | None:
    """Return the election of that name, if there is one."""
    try:
        return await ctx.client.get_election(name)
    except NotFound:
        return None
