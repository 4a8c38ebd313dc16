"""A vote's status at the desk, which also knows its mail."""

from dataclasses import dataclass
from functools import partial

from quorate_client import (
    NotFound,
    SealedElection,
)
from quorate_common.sample_members import is_practice
from quorate_counting.publishing.publication import Publication
from quorate_office.elections.status import NextStep, PartStatus, Status, read_status
from quorate_office.elections.uninvited import count_uninvited
from quorate_office.jobs.mail_status import MailState
from quorate_office.sealed.actions import signed_pages
from quorate_office.votes.lookup import look_up
from quorate_office.votes.steps import require_announced
from quorate_office.votes.vote import Vote
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Turnout
from quorate_record.formats.booth_manifest import MANIFEST, PATH, hash_of
from quorate_web.desk.mail.mail_state import mail_state
from quorate_web.desk.request import DeskContext
from quorate_web.server.static_files import static_files

_WHOLE_ACTIONS = frozenset({"extend", "close", "publish", "delete"})
"""The actions that officers take for all parts of a set at once."""
_WHOLE_STEPS = {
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
"""The steps that they take for all parts at once."""


@dataclass(frozen=True, kw_only=True)
class ElectionStatus(Status):
    """A vote's status with what only the desk knows, in the form that its pages need.

    Attributes:
        has_page_changed: whether the signed page hash is not that of this version's booth.
        signs_in: whether members can sign in, and so need no invitation.
        uninvited: how many members are known to have neither mail nor letter, while it runs.
    """

    mail: MailState
    has_page_changed: bool
    signs_in: bool
    uninvited: int = 0

    @property
    def own(self) -> PartStatus | None:
        """The part whose result stands on this page. In a set, each part has a page of its own."""
        return None if self.vote.is_set else self.parts[0]

    @property
    def state(self) -> str:
        """The state of the slowest part."""
        return self.slowest.state

    @property
    def stage(self) -> str:
        """The stage of the slowest part."""
        return self.slowest.stage

    @property
    def sealed(self) -> SealedElection | None:
        """The slowest part, if the ballots are secret."""
        return self.slowest.sealed

    @property
    def publication(self) -> Publication | None:
        """The result of its `own` part."""
        return self.own.publication if self.own else None

    @property
    def has_result(self) -> bool:
        """Whether every part that stands has its result."""
        return all(part.publication is not None for part in self.standing)

    @property
    def offered(self) -> set[str]:
        """The allowed actions that are on its own page."""
        return self.allowed - _WHOLE_ACTIONS if self.vote.is_part else self.allowed

    @property
    def has_ballots_left(self) -> bool:
        """Whether any voter has not cast all their ballots."""
        return any(part.turnout.voted < part.turnout.eligible for part in self.vote.standing)

    @property
    def is_invited(self) -> bool:
        """Whether every voter has been sent a mail or a letter."""
        turnout = self.vote.turnout or Turnout()
        if self.vote.meeting or self.mail.is_enclosed:  # the meeting's notice invites to it
            return True
        if self.uninvited:
            return False
        if 0 < turnout.eligible <= self.mail.letters_printed:
            return True
        if self.mail.is_invitation_starting:
            return True
        if self.mail.batches:
            return self.mail.invited and not self.mail.letters_due
        # The desk has sent no mail. A ballot then shows that voters were reached in another way.
        if turnout.voted == 0:
            return False
        return self.signs_in or not self.mail.letters_printed

    @property
    def has_begun_inviting(self) -> bool:
        """Whether any member has been sent a mail or a letter, or has voted."""
        has_ballots = any(part.turnout.voted for part in self.vote.standing)
        mail = self.mail
        return has_ballots or bool(mail.batches or mail.letters_printed or mail.is_enclosed)

    @property
    def is_practice(self) -> bool:
        """Whether its voters are sample members."""
        return is_practice(self.vote.groups)

    @property
    def is_mailed(self) -> bool:
        """Whether members were invited by e-mail, and so can be told of a change."""
        return self.mail.invited and not self.vote.meeting

    @property
    def is_told(self) -> bool:
        """Whether the members have been sent the result. A meeting hears it in the hall."""
        return self.mail.results_sent or bool(self.vote.meeting) or self.mail.is_enclosed

    @property
    def may_forget_mail(self) -> bool:
        """Whether it is finished, and has mail records that no sender is using."""
        is_finished = self.vote.is_deleted or "delete" in self.allowed
        return is_finished and bool(self.mail.batches) and not self.mail.running

    @property
    def takes_corrections(self) -> bool:
        """Whether its page offers corrections. Those of a meeting are on the meeting's pages."""
        if self.vote.meeting or "extend" not in self.allowed:
            return False
        return self.vote.has_electorate or self.vote.members_only

    @property
    def may_dispute(self) -> bool:
        """Whether some part can have ballots, and a dispute can still be noted."""
        return any(part.state != "ANNOUNCED" and "annul" in part.allowed for part in self.parts)

    @property
    def steps(self) -> set[NextStep]:
        """The steps that are due, with those that mail takes."""
        steps = super().steps
        if self.vote.is_running and not self.is_invited:
            steps.add("invite")
        if "confirm" in steps and not self.is_told:
            steps.add("tell")
        return steps

    @property
    def offered_step(self) -> NextStep:
        """The step on its own page. A part has none while the next is for the whole set."""
        step = self.next_step
        return "follow" if self.vote.is_part and step in _WHOLE_STEPS else step


async def find_status(ctx: DeskContext, name: str) -> ElectionStatus:
    """Look a name up, and return its `status_of`. Raises NotFound."""
    return await status_of(ctx, await ctx.desk.run(partial(look_up, name=name, as_officer=True)))


async def status_of(ctx: DeskContext, vote: Vote) -> ElectionStatus:
    """Return the status of an election or a set. Raises Refused if its opening was interrupted."""
    require_announced(vote)
    if not vote.parts:
        raise NotFound(f"{vote.name} is annulled")
    mail = await mail_state(ctx, vote)
    status = await ctx.desk.run(partial(read_status, vote=vote, result_page="/election"))
    # The page's hash is signed part by part, so the last has it only if all have.
    last = status.standing[-1]
    serves_page = last.is_running and not vote.is_part
    return ElectionStatus(
        vote=vote,
        parts=status.parts,
        mail=mail,
        has_page_changed=serves_page and await _has_page_changed(ctx, last.sealed),
        signs_in=bool(ctx.desk.organisation.sign_in),
        uninvited=await _uninvited(ctx, vote, mail),
    )


async def _uninvited(ctx: DeskContext, vote: Vote, mail: MailState) -> int:
    """Return how many members wait for an officer. Mail that is on its way needs none."""
    is_sending = mail.running and not mail.is_resting
    is_on_its_way = is_sending or (mail.is_invitation_starting and not mail.problem)
    if is_on_its_way or not vote.is_running:
        return 0
    return await ctx.desk.run(partial(count_uninvited, folder=ctx.desk.folder, vote=vote))


async def _has_page_changed(ctx: DeskContext, sealed: SealedElection | None) -> bool:
    """Return whether the voting page that is served differs from the one that was signed."""
    if sealed is None or ctx.is_refresh:  # the check reads the whole audit log
        return False
    signed = await ctx.desk.run(lambda client: signed_pages(client, sealed.definition))
    served = hash_of(static_files()[f"/{PATH}{MANIFEST}"].content)
    return signed[-1] not in {"", to_base64(served)}
