"""The jobs that look for trouble, mail its beginning and its end, and call the heartbeat.

Rule 1. Every desk runs them. They need no lease, no mail queue and no write, since the loss of
        those is what they report.
Rule 2. While the cluster works, desks take turns under the lease "alerts", and read what the others
        have mailed. Otherwise each mails by itself: a second mail is better than none.
Rule 3. A mail that fails is tried again. A trouble that has ended by then is reported afterwards.
        For failing mail itself, that report is the retry.
Rule 4. The heartbeat is called only while voting and its site work, and every trouble was mailed.
Rule 5. A restored office that is not in service sends nothing. It may be a trial.
Rule 6. A trouble that lasts is mailed again after REPEAT, together with all others that are seen.
"""

import socket
import time
from collections.abc import Callable, Generator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from threading import Lock

from quorate_client import LocalError, Profile, QuorateError
from quorate_client.pool import POOL
from quorate_common.messages import Message, message_of
from quorate_office import sharing
from quorate_office.checks.before_opening.checks import site_problem
from quorate_office.checks.continuous import probes
from quorate_office.checks.continuous.commands import Commands
from quorate_office.checks.continuous.debounce import LOOK_S, Sightings
from quorate_office.checks.continuous.disk_space import space_of
from quorate_office.checks.continuous.history import History, Stage
from quorate_office.checks.continuous.rule import (
    Facts,
    Key,
    Kind,
    Trouble,
    Validity,
    find_troubles,
    is_visible,
)
from quorate_office.checks.continuous.settings import load_alerts
from quorate_office.checks.continuous.wording import compose_alert, compose_test
from quorate_office.jobs.runner import Runner
from quorate_office.mail import Mail, Mailer, describe_reason
from quorate_office.mail.health import MailHealth
from quorate_office.mail.replies import Outcome
from quorate_proto.v1.cluster_pb2 import NodeStatus

LEASE = "alerts"
REPEAT = timedelta(weeks=1)
STATUS_TIMEOUT_S = 3.0
HEARTBEAT_S = 60.0
PROBE_S = 300.0
"""Between two logins at the mail server, and two looks at the voting site's certificate."""
RETRY_S = 25.0
"""After a failed mail. A refused login or address waits PROBE_S, so that no account gets locked."""
_MAIL = Key(Kind.MAIL)
_STOP_VOTING = {Key(Kind.NO_VOTING), Key(Kind.SITE_DOWN)}
_TAKEN = {Outcome.SENT, Outcome.UNKNOWN}


@dataclass(frozen=True, slots=True, kw_only=True)
class Installation:
    """What a desk watches.

    Attributes:
        folder: the officer's.
        cluster: the folder with the registrar's profile.
        mailer: makes a mailer with the settings of that moment, which reports to `mail`.
        mail: the health of the mail account.
        expects_backups: as in `Facts`.
        commands: returns those that the mails name.
    """

    folder: Path
    cluster: Path
    mailer: Callable[[], Mailer]
    mail: MailHealth
    expects_backups: bool = False
    commands: Callable[[], Commands] = dict


class Watch:
    """One desk's watch. Any thread may use it, but no event loop.

    Attributes:
        refusal: why the mail server took the last alert for none of its recipients.
        heartbeat_problem: why the last call of the heartbeat failed.
    """

    def __init__(self, installation: Installation) -> None:
        self._of, self._folder = installation, installation.folder
        self._history, self._sightings, self._lock = History(self._folder), Sightings(), Lock()
        self._machine = socket.gethostname()
        self._site: Validity | None = None
        self._site_problem = ""
        self._has_site_failed = False
        self._probed_at = time.monotonic()
        self._refused_at = 0.0
        self.refusal = self.heartbeat_problem = ""

    def schedule(self, runner: Runner) -> None:
        """Start the jobs. A mail server that hangs holds up neither the looks nor the heartbeat."""
        runner.every("troubles", LOOK_S, self.look)
        runner.every("alerts", LOOK_S, self.alert)
        runner.every("heartbeat", HEARTBEAT_S, self.beat)

    def troubles(self, nodes: Sequence[NodeStatus] | None) -> list[Trouble]:
        """Return what is wrong at this moment, given the nodes' status if one has answered."""
        return find_troubles(self._facts(nodes), self._sightings.seen)

    def look(self) -> None:
        """Ask the voting site and the nodes, and note what is wrong."""
        self._ask_site()
        facts = self._facts(self._ask_nodes())
        begun = self._history.ongoing
        found = find_troubles(facts, {*self._sightings.seen, *begun})
        with self._lock:
            self._sightings = self._sightings.after(
                facts.now, found, begun, lambda key: is_visible(key, facts)
            )

    def alert(self) -> None:
        """Mail what is new. Raises LocalError if the settings cannot be read."""
        mailer = self._of.mailer()
        can_send = _can_send(mailer) and not self._is_restored
        self._probe(mailer, can_send=can_send)
        if not can_send:
            return
        try:
            self._fetch()
            new, ended = self._sightings.changes(self._history.ongoing)
            if new or (
                (ended or self._unmailed or self._to_repeat(self._sightings)) and self._may_send
            ):
                with self._turn() as is_mine:
                    if is_mine:
                        self._report(mailer)
        finally:
            self._keep()

    def beat(self) -> None:
        """Call the heartbeat's URL, if there is one (rule 4). Raises LocalError."""
        ongoing = self._history.ongoing
        lasting = self._sightings.lasting
        mailed = {key for key, entry in ongoing.items() if entry.stage == Stage.MAILED}
        is_well = lasting.isdisjoint(_STOP_VOTING) and lasting <= mailed
        if is_well and not self._is_restored:
            self._call_heartbeat()

    def test(self) -> None:
        """Send a test to every recipient, and call the heartbeat. Raises LocalError."""
        mailer = self._of.mailer()
        has_heartbeat = bool(load_alerts(self._folder).heartbeat)
        if mailer.organisation.mail.is_set_up or not has_heartbeat:
            _, problem = self._send(mailer, compose_test(mailer.organisation))
            if problem:
                raise LocalError(problem)
        self._call_heartbeat()

    def recipients(self) -> tuple[str, ...]:
        """Return who gets alerts; nobody if this desk cannot send mail. Raises LocalError."""
        mailer = self._of.mailer()
        addresses = load_alerts(self._folder).recipients(mailer.organisation)
        return addresses if _can_send(mailer) else ()

    def _ask_site(self) -> None:
        """The first failure does not count: the site may start after its desk."""
        with suppress(LocalError):  # `alert` reports damaged settings
            problem = site_problem(self._of.mailer().organisation.site)
            self._site_problem = problem if self._has_site_failed else ""
            self._has_site_failed = bool(problem)

    def _ask_nodes(self) -> Sequence[NodeStatus] | None:
        try:
            profile = Profile.load(self._of.cluster)  # again, for renewed certificates
            with POOL.client(profile, timeout_s=STATUS_TIMEOUT_S) as client:
                return client.survey_nodes(client.cluster_status()).nodes
        except QuorateError:
            return None

    def _facts(self, nodes: Sequence[NodeStatus] | None) -> Facts:
        failure = self._of.mail.failure
        facts = Facts(
            now=datetime.now(UTC),
            nodes=nodes,
            machine=self._machine,
            disk=space_of(self._folder),
            expects_backups=self._of.expects_backups,
            site=self._site,
            site_problem=self._site_problem,
            mail_problem=describe_reason(failure.reason) if failure else "",
        )
        try:
            profile = Profile.load(self._of.cluster)
        except LocalError:
            return facts
        return replace(facts, ca_end=probes.ca_end(profile), desk_end=probes.registrar_end(profile))

    @property
    def _is_restored(self) -> bool:
        return sharing.status(self._folder).state is sharing.State.RESTORED

    @property
    def _is_in_touch(self) -> bool:
        """Whether the folder is shared, and the cluster took its last call."""
        return sharing.status(self._folder).state is sharing.State.CURRENT

    @property
    def _unmailed(self) -> list[Key]:
        return [key for key, each in self._history.ongoing.items() if each.stage == Stage.BEGUN]

    def _to_repeat(self, sightings: Sightings) -> list[Key]:
        """Apply rule 6."""
        mailed = {key: it.mailed for key, it in self._history.ongoing.items() if it.mailed}
        due = {key for key, at in mailed.items() if at + REPEAT <= datetime.now(UTC)}
        if due.isdisjoint(sightings.lasting):
            return []
        return [key for key in mailed if key in sightings.seen and key not in sightings.gone]

    @property
    def _may_send(self) -> bool:
        """Whether the pause after the last failure is over."""
        now = time.monotonic()
        if (failure := self._of.mail.failure) is None:
            return not self.refusal or now >= self._refused_at + PROBE_S
        is_login = getattr(failure.reason, "code", "") == "mail-login-refused"
        return now >= failure.at + (PROBE_S if is_login else RETRY_S)

    def _probe(self, mailer: Mailer, *, can_send: bool) -> None:
        """Look at what no other work may touch for weeks."""
        failure = self._of.mail.failure
        if is_due := time.monotonic() >= self._probed_at + PROBE_S:
            self._probed_at = time.monotonic()
            self._site = probes.site_validity(mailer.organisation.site) or self._site
        is_in_doubt = failure and failure.is_of_probe and _MAIL not in self._unmailed
        if not can_send:
            self._of.mail.failure = None
        elif (is_in_doubt and self._may_send) if failure else (is_due or mailer.sign_in_problem()):
            self._of.mail.note_probe(_login_problem(mailer))

    def _fetch(self) -> None:
        """Read what other desks have mailed. What they have seen ending must be seen again."""
        if not sharing.is_shared(self._folder):
            return
        before = self._history.ongoing
        with suppress(LocalError):
            self._history.fetch(self._sightings.seen)
        self._forget([key for key in before if key not in self._history.ongoing])

    def _forget(self, ended: Sequence[Key]) -> None:
        if _MAIL in ended:
            self._of.mail.failure = None
        if Key(Kind.SITE_CERTIFICATE) in ended:
            self._site = None
        with self._lock:
            self._sightings = self._sightings.without(ended)

    def _keep(self) -> None:
        self._history.save()
        if self._is_in_touch:
            with suppress(LocalError):  # the next turn tries again
                self._history.share()

    @contextmanager
    def _turn(self) -> Generator[bool]:
        """Apply rule 2. Yields false while another desk is mailing."""
        with ExitStack() as stack:
            is_mine = True
            if self._is_in_touch:
                with suppress(LocalError):
                    is_mine = stack.enter_context(sharing.lease(self._folder, LEASE)) is not None
                self._fetch()
            yield is_mine
            self._keep()

    def _report(self, mailer: Mailer) -> None:
        sightings = self._sightings
        new, ended = sightings.changes(self._history.ongoing)
        for trouble, since, _ in new:
            if trouble.key != _MAIL or _MAIL in sightings.lasting:
                self._history.begin(trouble.key, since, trouble.reason)
        ongoing = self._history.ongoing
        unmailed = self._unmailed
        ended += [key for key in unmailed if key == _MAIL]  # it has, if this mail leaves
        begun = [key for key in unmailed if key in sightings.seen and key not in ended]
        begun += self._to_repeat(sightings)
        if not (begun or ended) or not self._may_send:
            return
        mail = compose_alert(
            mailer.organisation,
            [sightings.seen[key].trouble for key in begun],
            {key: ongoing[key] for key in ended},
            [key for key in ongoing if key not in {*begun, *ended}],
            self._of.commands(),
        )
        is_taken, _ = self._send(mailer, mail)
        if is_taken:
            self._history.note_mail(begun, ended, datetime.now(UTC))
            self._forget(ended)

    def _send(self, mailer: Mailer, mail: Mail) -> tuple[bool, str]:
        """Return whether any recipient's mail was taken, and why another's was not."""
        recipients = load_alerts(self._folder).recipients(mailer.organisation)
        attempts = mailer.send_unrecorded(mail, recipients)
        is_taken = any(each.outcome in _TAKEN for each in attempts)
        reasons = (describe_reason(it.reply) for it in attempts if it.outcome not in _TAKEN)
        problem = next(reasons, "")
        self.refusal = "" if is_taken or self._of.mail.failure else problem
        self._refused_at = time.monotonic()
        return is_taken, problem

    def _call_heartbeat(self) -> None:
        self.heartbeat_problem = ""
        if url := load_alerts(self._folder).heartbeat:
            try:
                probes.call_heartbeat(url)
            except LocalError as error:
                self.heartbeat_problem = message_of(error)
                raise


def _can_send(mailer: Mailer) -> bool:
    return mailer.organisation.mail.is_set_up and not mailer.lacks_login()


def _login_problem(mailer: Mailer) -> str:
    if problem := mailer.sign_in_problem():
        return problem
    try:
        mailer.check_login(probes.TIMEOUT_S)
    except LocalError as error:
        return message_of(error)
    except OSError as error:
        server = mailer.organisation.mail.server
        reason = error.strerror or str(error)
        problem = f"{server} cannot be reached ({reason}); check its address and port"
        return Message(problem, code="mail-unreachable", server=server, reason=reason)
    return ""
