"""One organisation: its installation, its people's post, and the model of both."""

import os
import tempfile
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path
from unittest.mock import patch

from lifecycle.clock import SPAN_DAYS, injected_clock
from lifecycle.installation import Installation, RefusedError, until
from lifecycle.invariants import Invariants
from lifecycle.model import Club
from lifecycle.post import Post
from quorate_client import ElectionState
from support.mail_server import MailServer

_SEALED_STAGES = {
    "CLOSED": "SIGNING",
    "OPENING": "CLOSED",
    "COUNTED": "CLOSED",
    "PROVISIONAL": "PUBLISHED",
}


class World(ExitStack):
    """What the steps act on. `close` stops and deletes all of it.

    Attributes:
        drawer: a folder outside the installation, for lists, backups, keys and saved records.
        officer: the interface of the current step.
        mishap: "refused" or "repeated", if that happens to the current step's actions.
        backup: the latest backup's file, with the model and the entries of that time.
        lost_keys: the secret ballots whose keys were at a desk that is gone.
    """

    def start(self, say):
        self.say = say
        self.drawer = Path(
            self.enter_context(tempfile.TemporaryDirectory(prefix="lifecycle-", dir="/dev/shm"))
        )
        own = {name: value for name, value in os.environ.items() if not name.startswith("QUORATE_")}
        self.enter_context(patch.dict(os.environ, own, XDG_STATE_HOME=str(self.drawer), clear=True))
        self.clock = self.enter_context(injected_clock())
        self.last_day = self.now + timedelta(days=SPAN_DAYS)
        self.post = Post(self, self.enter_context(MailServer()))
        self.club, self.officer, self.mishap, self.backup = Club(), None, None, None
        self.entries, self.lost_keys, self._definitions = {}, set(), {}
        self.serial, self._is_done = count(1), lambda: True
        self.invariants = Invariants(self)
        self.installation = self.new_installation()
        self.installation.folder.mkdir()
        self.installation.start("init")
        self.installation.run(
            *("organisation", "set", "--name=Club", "--contact=The secretary", "--zone=UTC"),
            *(
                "--url=https://vote.club.test",
                "--from=vote@club.test",
                f"--smtp={self.post.server.url}",
            ),
        )

    def new_installation(self):
        return self.enter_context(Installation(self.drawer / f"office-{next(self.serial)}"))

    @property
    def now(self):
        return datetime.now(UTC)

    def kept(self, election, what):
        """Return the path of something that the officer keeps about an election."""
        return self.drawer / f"{election.id}.{what}"

    def issue_code(self, person):
        """Note in the model that a person has a new code."""
        for each in self.club.freezes:
            each.new_codes += bool(person.code)
        person.code = next(self.serial)

    def read_roll(self):
        """Return the product's list of members."""
        codes = ["--codes=letters.csv"] * (self.installation.folder / "letters.csv").exists()
        return self.installation.ask("roll", "list", *codes)["members"]

    def knows(self, person):
        return person.id in self.entries

    def entry(self, person):
        """Return a person's last entry in that list, where the officer looks up their login id."""
        return self.entries[person.id]

    def definition(self, election):
        """Return a sealed election's public definition."""
        if election.id not in self._definitions:
            self._definitions[election.id] = self.installation.client.get_sealed_election(
                election.name
            ).definition
        return self._definitions[election.id]

    def sealed_stage(self, election):
        return self.installation.client.get_sealed_election(election.name).stage.name

    def settle(self):
        """Wait for what the node and the desk do by themselves: closing, signing and counting."""
        until(lambda: not self._unsettled(), self._unsettled)

    def _unsettled(self):
        client = self.installation.client
        listed = {each.name: each for each in client.list_elections()}
        states = {name: ElectionState(each.state).name for name, each in listed.items()}
        assert states.keys() == {it.name for it in self.club.elections}, (
            f"the elections are {states}"
        )
        for each in self.club.elections:
            state, due = states[each.name], each.stage.upper()
            assert (state == "ANNULLED") == (due == "ANNULLED"), f"{each} is {state}, and not {due}"
            is_deleted = listed[each.name].HasField("delete_time")
            assert is_deleted == each.is_deleted, f"{each} is {'not ' * each.is_deleted}deleted"
            if due == "OPEN" and not each.meeting:
                ends = listed[each.name].end_time.ToDatetime(UTC)
                assert ends == each.ends, f"{each} ends at {ends}, and not at {each.ends}"
            if each.is_sealed:
                state = self.sealed_stage(each)
                state = _SEALED_STAGES.get(state, state)
            if state != due:
                return f"{each} goes from {state} to {due}"
            if (
                each.has_result
                and not each.announced
                and client.get_results(each.name).outcome.name != "AVAILABLE"
            ):
                return f"{each} has a result"
        return ""

    # Refusals and repetitions

    def submit(self, action, *, spoiled=None, repeatable=True):
        """Do one of the officer's actions, with the step's mishap. Return its last good answer."""
        if self.mishap == "refused" and spoiled:
            with (
                self._unchanged("an action that was not permitted or confirmed"),
                suppress(RefusedError),
            ):
                spoiled()
        answer = action()
        until(self._is_done, "the action ends")
        if self.mishap == "repeated" and repeatable:
            with self._unchanged("a repeated action"), suppress(RefusedError):
                answer = action()
        return answer

    @contextmanager
    def awaiting(self, is_done):
        """Wait for an action that goes on in the background."""
        self._is_done = is_done
        try:
            yield
        finally:
            self._is_done = lambda: True

    def attempt(self, action, *arguments, allowed, **options):
        """Do an action, which the product must refuse unless it is `allowed`. Return that."""
        with nullcontext() if allowed else self.refusal():
            action(*arguments, **options)
        return allowed

    @contextmanager
    def refusal(self):
        with self._unchanged("a refusal"):
            try:
                yield
            except RefusedError:
                self.say("refused")
            else:
                raise AssertionError("the product did what the rules forbid")

    @contextmanager
    def _unchanged(self, by):
        before = self._state()
        yield
        after = self._state()
        changed = [part for part in before if before[part] != after[part]]
        assert not changed, f"{by} changed the {' and the '.join(changed)}"

    def _state(self):
        """Return what officers can change, without the stages that the node passes by itself."""
        here, roll = self.installation, self.read_roll()
        codes = here.folder / "letters.csv"
        meetings = [
            here.client.get_meeting(it.name, numbers=True) for it in here.client.list_meetings()
        ]
        return {
            "roll": roll,
            "code list": codes.exists() and sorted(codes.read_text().splitlines()),
            "elections": [
                (
                    it["name"],
                    it["state"] == "open" and it["end_time"],
                    it["annulled_because"],
                    it["delete_time"],
                )
                for it in here.ask("election", "list")
            ],
            "meetings": [
                (it.terms, it.state, it.present, it.proxies, [vote.draft for vote in it.votes])
                for it in meetings
            ],
        }
