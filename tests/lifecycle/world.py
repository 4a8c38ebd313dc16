"""One organisation: its installation, its people's post, and the model of both."""

import csv
import os
import tempfile
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path
from unittest.mock import patch

from lifecycle.clock import SPAN_DAYS, injected_clock
from lifecycle.crashes import watching_log
from lifecycle.installation import Installation, RefusedError, wait_until
from lifecycle.interruptions import Kill, Race, awaiting_code_list, points, resume_logging
from lifecycle.invariants import Invariants
from lifecycle.model import Club
from lifecycle.notation import Notation
from lifecycle.older_terms import older_terms
from lifecycle.post import Post
from quorate_client import ElectionState
from quorate_proto.signing.encoding import to_base64
from support.services.mail_server import MailServer
from support.suite import cheap_hashing

LEASE_S = 16
"""Long enough for a lost desk's lease on a shared office to run out."""
CLAIMED_MAILS = 20
"""The number of mails that a shared office may send twice after a kill."""
_SEALED_STAGES = {
    "CLOSED": "SIGNING",
    "OPENING": "CLOSED",
    "COUNTED": "CLOSED",
    "PROVISIONAL": "PUBLISHED",
}
"""The model's name for a stage of the product. The model has no SIGNING, so `settle` waits."""


class World(ExitStack):
    """What the steps act on. `close` stops and deletes all of it.

    Attributes:
        log: adds an event to the story's lines.
        club: the model.
        scratch: a folder outside the installation, for lists, backups, keys and saved records.
        officer: the interface of the current step.
        mishap: "refused", "repeated", "killed" or "raced", if that happens to the step's actions.
        mishaps: the mishaps that have really happened in the story.
        allowed: for each `attempt` of the step, whether the rules allowed it.
        mishap_choices: the step's choices for kills and races.
        actions: numbers the step's kills and races, so that each has its own choices.
        messages: the commands' messages and the desk's pages that officers have seen.
        entries: by `Person.id`, their last entry in the product's list of members.
        backup: the latest backup's file, with the model and the entries of that time.
        lost_keys: the names of the secret ballots whose keys were at a desk that is gone.
        is_shared: whether the office's store is replicated.
        notation: how the officer writes lists and shares at the moment.
        crashes: the unexpected errors that the product has logged.
        provider: the organisation's sign-in provider, once it has one.
    """

    def start(self, log, nodes=1):
        """Start the servers, and set up an organisation without members."""
        self.log = log
        self._nodes = nodes
        cheap_hashing.set_cost()  # `make lifecycle` runs outside pytest
        self.scratch = Path(
            self.enter_context(tempfile.TemporaryDirectory(prefix="lifecycle-", dir="/dev/shm"))
        )
        environ = {
            name: value for name, value in os.environ.items() if not name.startswith("QUORATE_")
        }
        self.enter_context(
            patch.dict(os.environ, environ, XDG_STATE_HOME=str(self.scratch), clear=True)
        )
        self.enter_context(older_terms(lambda: not self.club.has_electorates))
        self.clock = self.enter_context(injected_clock())
        self.last_day = self.now + timedelta(days=SPAN_DAYS)
        self.post = Post(self, self.enter_context(MailServer()))
        self.club = Club()
        self.officer = None
        self.mishap = None
        self.backup = None
        self.entries = {}
        self.taken_codes = {}  # by election id, the members whose letters an officer has printed
        self.lost_keys = set()
        self.directors = set()  # the roll numbers that were put into the board's set
        self.decisions = set()  # the names of its decisions, which their own step checks
        self._definitions = {}
        self.messages = []
        self.serial = count(1)
        self._is_forbidden = False
        self.provider = None
        self.mishaps = set()
        self.allowed = []
        self.notation = Notation()
        self.enter_context(points())
        self.crashes = self.enter_context(watching_log())
        self.invariants = Invariants(self)
        self.installation = self.new_installation()
        self.installation.folder.mkdir()
        self.installation.start("init")
        self.installation.run(
            "organisation",
            "set",
            "--name=Club",
            "--contact=The secretary",
            "--zone=UTC",
            "--url=https://vote.club.test",
            "--from=vote@club.test",
            f"--smtp={self.post.server.url}",
        )

    def share(self):
        """Move the office's store into the cluster, so that another machine can join."""
        self.log("the office is shared")
        self.installation.run("desk", "share", f"--output={self.scratch / 'handover'}")

    def hand_over(self, *, keeps_papers=False):
        """Lose the officer's machine, and go on with a new one that has only the keys.

        The papers are the files of elections that the officer may be about to hand in.
        """
        folder = self.installation.folder
        papers = {*folder.glob("*.toml"), *folder.glob("*.json")} - {folder / "organisation.toml"}
        self.log("the officer's machine is lost, and a new one joins")
        self.installation.wipe(papers if keeps_papers else ())
        self.clock.shift(LEASE_S)
        self.installation.run("desk", "join", self.scratch / "handover")
        self.installation.start_desk()

    def new_installation(self):
        folder = self.scratch / f"office-{next(self.serial)}"
        return self.enter_context(Installation(folder, self._nodes))

    @property
    def now(self):
        return datetime.now(UTC)

    def kept_file(self, election, ending):
        """Return the path of a file that the officer keeps about an election."""
        return self.scratch / f"{election.id}.{ending}"

    def passphrase_file(self, election):
        """Return the file with the passphrase that opens a secret ballot, if it needs one."""
        of_copy = self.kept_file(election, "copy-words")
        if election.name in self.lost_keys and of_copy.exists():
            return of_copy
        return self.kept_file(election, "words")  # exists if it was announced at the desk

    def issue_code(self, person):
        """Note in the model that a person has a new lasting code."""
        if person.code:
            for election in self.club.freezing_elections:
                election.new_codes += self.club.codes_of(person)
        person.code = next(self.serial)

    def code_of(self, person, occasion):
        """Return what stands for a person's valid code in an election or a meeting, or None."""
        if not self.club.has_electorates:
            return person.code
        if not occasion.rights(person):
            return None
        if person not in occasion.codes:
            occasion.codes[person] = next(self.serial)
        return occasion.codes[person]

    def read_site(self, path, election):
        """Return what the site gives an auditor who is invited to an election."""
        return self.installation.site.get(path, self.authorization(election))

    def authorization(self, election):
        """Return the headers with an election's read token, which all its readers have."""
        if not election.has_electorate:
            return {}
        token = self.installation.client.get_read_token(election.name)
        return {"Authorization": f"Bearer {to_base64(token)}"} if token else {}

    def read_roll(self):
        """Return the product's list of members."""
        has_code_list = (self.installation.folder / "letters.csv").exists()
        options = ["--codes=letters.csv"] if has_code_list else []
        with awaiting_code_list():
            return self.installation.run_json("roll", "list", *options)["members"]

    def read_codes(self):
        """Return the rows of the code list's file, by login id."""
        with (self.installation.folder / "letters.csv").open(encoding="utf-8-sig") as table:
            return {row["name"]: row for row in csv.DictReader(table)}

    def knows(self, person):
        """Return whether the product has ever listed a person."""
        return person.id in self.entries

    def entry(self, person):
        """Return a person's last entry in the list of members, which has their login id."""
        return self.entries[person.id]

    def entry_in(self, occasion, person):
        """Return a person's entry in an electorate, or None."""
        client = self.installation.client
        login = self.entry(person)["login_id"]
        [electorate_id] = [
            electorate.id
            for electorate in client.list_electorates()
            if electorate.name == occasion.name
        ]
        entries = client.list_entries(electorate_id, names=[login])
        return next(iter(entries), None)

    def look_up_guest(self, meeting, guest):
        """Remember the number that the product has given a guest."""
        client = self.installation.client
        electorate = client.get_meeting(meeting.name).terms.meeting_id
        guests = client.list_entries(electorate, guests=True)
        [entry] = [entry for entry in guests if entry.display_name == guest.name]
        self.entries[guest.id] = {"number": entry.number}

    def definition(self, election):
        """Return a sealed election's public definition."""
        if election.id not in self._definitions:
            sealed = self.installation.client.get_sealed_election(election.name)
            self._definitions[election.id] = sealed.definition
        return self._definitions[election.id]

    def sealed_stage(self, election):
        return self.installation.client.get_sealed_election(election.name).stage.name

    def settle(self):
        """Wait for what the node and the desk do by themselves: closing, signing and counting."""
        wait_until(lambda: not self._pending_change(), self._pending_change)

    def _pending_change(self):
        """Describe a change that the product has yet to make. Without one, the text is empty."""
        client = self.installation.client
        listings = {listing.name: listing for listing in client.list_elections()}
        states = {name: ElectionState(listing.state).name for name, listing in listings.items()}
        expected_names = {election.name for election in self.club.elections}
        assert states.keys() - self.decisions == expected_names, f"the elections are {states}"
        for election in self.club.elections:
            listing = listings[election.name]
            _check_listing(election, listing)
            stage = self._product_stage(election, listing)
            expected_stage = election.stage.upper()
            if stage != expected_stage:
                return f"{election} goes from {stage} to {expected_stage}"
            is_result_due = election.has_result and not election.announced
            if is_result_due and client.get_results(election.name).outcome.name != "AVAILABLE":
                return f"{election} has a result"
        return ""

    def _product_stage(self, election, listing):
        """Return the stage at which the product has an election, in the model's words."""
        stage = ElectionState(listing.state).name
        if election.is_sealed:
            sealed_stage = self.sealed_stage(election)
            stage = _SEALED_STAGES.get(sealed_stage, sealed_stage)
        if listing.held:
            return "HELD"
        return "AWAITING" if listing.paper.awaited else stage

    # Mishaps

    def submit(self, action, *, spoiled=None, repeatable=True, is_done=lambda: True, again=None):
        """Do one of the officer's actions, with the step's mishap. Return its last good answer.

        Args:
            action: types a command or sends a form.
            spoiled: the same without permission or confirmation, which must change nothing.
            repeatable: whether doing the action twice must be the same as doing it once.
            is_done: returns whether the action's work in the background has ended.
            again: what the officer does after a kill, if that is not the same action.
        """
        if self.mishap == "refused" and spoiled:
            self.mishaps.add("refused")
            with (
                self._unchanged("an action that was not permitted or confirmed"),
                suppress(RefusedError),
            ):
                spoiled()
        if self.mishap == "killed" and (repeatable or again):
            return self._submit_with_kill(action, is_done, again)
        answer = action()
        wait_until(is_done, "the action ends")
        if self.mishap == "repeated" and repeatable:
            self.mishaps.add("repeated")
            with self._unchanged("a repeated action"), suppress(RefusedError):
                answer = action()
        return answer

    def _submit_with_kill(self, action, is_done, again):
        choose = self.mishap_choices.about(next(self.actions))
        with Kill(choose) as kill:
            answer = action()
            wait_until(lambda: kill.victim or is_done(), "the action ends")
        if not kill.victim:
            return answer
        self.mishaps.add("killed")
        self.log(f"the {kill.victim.place} is killed {kill.point}")
        self.post.allow_copies(CLAIMED_MAILS if self.is_shared else 1)
        if self.is_shared and choose.chance("with its machine"):
            self.hand_over(keeps_papers=True)
        elif kill.victim.place == "desk":
            self.installation.start_desk()
        resume_logging()
        if choose.chance("looks first"):
            self.invariants.check_codes(self.read_roll())
        self.mishap = None
        answer = None
        # It may be done already. If it is not, the invariants will say so.
        with nullcontext() if self._is_forbidden else suppress(RefusedError):
            answer = (again or action)()
        wait_until(is_done, "the action ends")
        self.mishap = "killed"
        return answer

    def race(self, at_command_line, at_desk):
        """Let two officers act at once. Return the refusal of each, or None."""

        def refusal_of(action):
            try:
                action()
            except RefusedError as error:
                return error
            return None

        race = Race(self.mishap_choices.about(next(self.actions)))
        mishap = self.mishap
        self.mishap = None
        refusals = race.run(lambda: refusal_of(at_command_line), lambda: refusal_of(at_desk))
        refused = len([refusal for refusal in refusals if refusal])
        self.log(f"two officers take {race.turns} turns, and {refused} are refused")
        self.mishap = mishap
        if mishap == "raced":
            self.mishaps.add("raced")
        return refusals

    def in_own_words(self, choose, subject, action):
        """Do an action with a varied notation, and again with the plain one if it is refused.

        Officers who are killed or race write plainly, since they cannot tell why they are refused.
        """
        plain_notation = self.notation
        if self.mishap not in {"killed", "raced"}:
            self.notation = plain_notation._replace(choose=choose.about(f"writing/{subject}"))
            try:
                answer = action()
            except RefusedError:
                self.log(f"{subject} is refused, and written plainly")
            else:
                self.log(f"{subject} is taken as written")
                return answer
            finally:
                self.notation = plain_notation
        return action()

    def attempt(self, action, *arguments, allowed, **options):
        """Do an action, which the product must refuse unless it is `allowed`. Return `allowed`."""
        self.allowed.append(allowed)
        with nullcontext() if allowed else self.refusal():
            action(*arguments, **options)
        return allowed

    @contextmanager
    def refusal(self):
        """Require that the product refuses what the block does, and changes nothing."""
        with self._unchanged("a refusal"):
            self._is_forbidden = True
            try:
                yield
            except RefusedError:
                self.log("refused")
            else:
                raise AssertionError("the product did what the rules forbid")
            finally:
                self._is_forbidden = False

    @contextmanager
    def _unchanged(self, cause):
        before = self._state()
        yield
        after = self._state()
        changed = [part for part in before if before[part] != after[part]]
        assert not changed, f"{cause} changed the {' and the '.join(changed)}"

    def _state(self):
        """Return what officers can change, without the stages that the node passes by itself."""
        client = self.installation.client
        roll = self.read_roll()
        code_list = self.installation.folder / "letters.csv"
        meetings = [
            client.get_meeting(meeting.name, numbers=True) for meeting in client.list_meetings()
        ]
        return {
            "roll": roll,
            "code list": sorted(code_list.read_text().splitlines()) if code_list.exists() else None,
            "elections": [
                _election_state(row) for row in self.installation.run_json("election", "list")
            ],
            "marks and papers": [
                str(client.get_election(election.name, as_officer=True).paper)
                for election in self.club.elections
                if election.paper_days and election.takes_marks
            ],
            "meetings": [_meeting_state(meeting) for meeting in meetings],
        }


def _check_listing(election, listing):
    """Check those parts of the product's listing of an election that no waiting would change."""
    state = ElectionState(listing.state).name
    expected = election.stage.upper()
    assert (state == "ANNULLED") == (expected == "ANNULLED"), (
        f"{election} is {state}, and not {expected}"
    )
    is_deleted = listing.HasField("delete_time")
    assert is_deleted == election.is_deleted, (
        f"{election} is {'deleted' if is_deleted else 'not deleted'}"
    )
    if expected == "OPEN" and not election.meeting:
        ends = listing.end_time.ToDatetime(UTC)
        assert ends == election.ends, f"{election} ends at {ends}, and not at {election.ends}"


def _election_state(row):
    return {
        "name": row["name"],
        "open until": row["end_time"] if row["state"] == "open" else None,
        "annulled because": row["annulled_because"],
        "deleted at": row["delete_time"],
    }


def _meeting_state(meeting):
    return {
        "terms": meeting.terms,
        "state": meeting.state,
        "present": meeting.present,
        "proxies": meeting.proxies,
        "drafts": [vote.draft for vote in meeting.votes],
    }
