"""An announced election's state, and the one step that its officers take next."""

from dataclasses import dataclass
from typing import Literal

from quorate_client import (
    ElectionDetails,
    ElectionState,
    GetResultsOutcome,
    NotFound,
    SealedElection,
)
from quorate_common.sample_members import is_practice
from quorate_counting.publishing.corrections import swayed_by_disputes
from quorate_counting.publishing.publication import Publication
from quorate_office.elections.runoff import default_name, needs_runoff
from quorate_office.elections.state import AnnouncedElection
from quorate_office.publishing import read_publication
from quorate_office.sealed.actions import signed_pages
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.booth_manifest import MANIFEST, PATH, hash_of
from quorate_web.desk.mail.mail_state import MailState, mail_state
from quorate_web.desk.request import DeskContext
from quorate_web.server.static_files import static_files

NextStep = Literal[
    "resume",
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
    "tell",
    "confirm",
    "runoff",
    "certificate",
    "none",
]


@dataclass(frozen=True, slots=True, kw_only=True)
class ElectionStatus(AnnouncedElection):
    """What the desk knows about an election.

    Attributes:
        has_runoff: whether its run-off has been announced.
        runoff_name: the name of that run-off.
        has_page_changed: whether the signed page hash is not that of this version's booth.
        signs_in: whether members can sign in, and so need no invitation.
    """

    mail: MailState
    has_runoff: bool
    has_page_changed: bool = False
    signs_in: bool = False
    runoff_name: str = ""

    @property
    def is_invited(self) -> bool:
        """Whether all have a mail or a letter. With no record of either, a ballot shows it."""
        election = self.details.election
        if election.meeting:  # it needs none
            return True
        if 0 < election.turnout.eligible <= self.mail.letters_printed:
            return True
        if self.mail.batches:
            return self.mail.invited and not self.mail.letters_due
        return election.turnout.voted > 0 and (self.signs_in or not self.mail.letters_printed)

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
    def has_cures(self) -> bool:
        """Whether it is running, and takes corrections. A meeting's are on the meeting's pages."""
        election = self.details.election
        takes_them = bool(election.electorate or election.members_only) and not election.meeting
        return takes_them and "extend" in self.allowed

    @property
    def may_dispute(self) -> bool:
        """Whether it can have ballots, and a dispute can still be noted."""
        return self.state != "ANNOUNCED" and "annul" in self.allowed

    @property
    def next_step(self) -> NextStep:
        """The most urgent step."""
        is_running = self.state in {"ANNOUNCED", "OPEN"}
        applies: dict[NextStep, bool] = {
            "none": self.state == "ANNULLED",
            "resume": self.sealed is not None and self.sealed.is_on_hold,
            "uncountable": self.sealed is not None and self.sealed.is_uncountable,
            "signatures": self.stage == "ANNOUNCED",
            "invite": is_running and not self.is_invited,
            "wait": self.state == "ANNOUNCED",
            "follow": is_running,
            "paper": self.awaits_paper,
            "open": self.is_held and self.stage in {"OPENING", "COUNTED"},
            "trustees": self.stage == "OPENING",
            "publish": "publish" in self.allowed,
            "counting": self.publication is None,
            "casting-vote": bool(self.tied),
            "tell": self.stage == "PROVISIONAL" and not self.is_told,
            "confirm": self.stage == "PROVISIONAL",
            "runoff": self.needs_runoff and not self.has_runoff,
        }
        return next((step for step in applies if applies[step]), "certificate")


async def read_status(ctx: DeskContext, name: str) -> ElectionStatus:
    """Return an election's status. Raises NotFound."""
    details = await ctx.client.get_election_details(name, as_officer=True)
    election = details.election
    sealed = None
    if election.sealed:
        sealed = await ctx.client.get_sealed_election(name, e=election.sealed)
    state, publication = await _state(ctx, details, sealed)
    wants_runoff = publication is not None and needs_runoff(publication)
    runoff = await _find_runoff(ctx, name, is_sealed=bool(sealed)) if wants_runoff else ""
    return ElectionStatus(
        details=details,
        sealed=sealed,
        state=state,
        publication=publication,
        mail=await mail_state(ctx, election),
        has_page_changed=state in {"ANNOUNCED", "OPEN"} and await _has_page_changed(ctx, sealed),
        signs_in=bool(ctx.desk.organisation.sign_in),
        has_runoff=bool(runoff),
        runoff_name=runoff,
    )


async def _find_runoff(ctx: DeskContext, first: str, *, is_sealed: bool) -> str:
    own = default_name(first, ctx.desk.organisation.document_language(), is_sealed=is_sealed)
    for name in dict.fromkeys((own, default_name(first))):
        if await find_election(ctx, name) is not None:
            return name
    return ""


async def _has_page_changed(ctx: DeskContext, sealed: SealedElection | None) -> bool:
    if sealed is None or ctx.is_refresh:  # this reads the whole audit log
        return False
    signed = await ctx.desk.run(lambda client: signed_pages(client, sealed.definition))
    served = hash_of(static_files()[f"/{PATH}{MANIFEST}"].content)
    return signed[-1] not in {"", to_base64(served)}


async def _state(
    ctx: DeskContext, details: ElectionDetails, sealed: SealedElection | None
) -> tuple[str, Publication | None]:
    """Return the state's name, or COUNTING; once published, the result."""
    name = details.election.name
    state = ElectionState(details.election.state)
    if state not in {ElectionState.CLOSED, ElectionState.PUBLISHED}:
        return state.name, None
    if details.election.paper.awaited or (sealed is not None and state == ElectionState.CLOSED):
        return state.name, None
    results = await ctx.client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return "COUNTING" if results.outcome == GetResultsOutcome.COUNTING else state.name, None
    return "PUBLISHED", read_publication(name, results, details, sealed=sealed)


async def find_election(ctx: DeskContext, name: str) -> Election | None:
    """Return the election of that name, if there is one."""
    try:
        return await ctx.client.get_election(name)
    except NotFound:
        return None
