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
from lifecycle.installation import Installation, RefusedError, until
from lifecycle.interruptions import Kill, Race, awaiting_code_list, points, resume_logging
from lifecycle.invariants import Invariants
from lifecycle.model import Club
from lifecycle.notation import Notation
from lifecycle.post import Post
from quorate_client import ElectionState
from quorate_proto.signing.encoding import to_base64
from support.services.mail_server import MailServer
from support.suite import cheap_hashing

LEASE_S = 16
CLAIMED_MAILS = 20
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
        mishap: "refused", "repeated", "killed" or "raced", if that happens to the step's actions.
        mishaps: those that have really happened in the story.
        allowed: for each `attempt` of the step, whether the rules allowed it.
        luck, actions: the step's choices for kills and races, and the count of those.
        shown: the commands' messages and the desk's pages that officers have seen.
        backup: the latest backup's file, with the model and the entries of that time.
        lost_keys: the secret ballots whose keys were at a desk that is gone.
        is_shared: whether the office's store is replicated.
        notation: how the officer writes lists and shares at the moment.
        provider: the organisation's sign-in provider, once it has one.
    """

    def start(self, say, nodes=1):
        self.say = say
        self._nodes = nodes
        cheap_hashing.set_cost()  # `make lifecycle` runs outside pytest
        self.drawer = Path(
            self.enter_context(tempfile.TemporaryDirectory(prefix="lifecycle-", dir="/dev/shm"))
        )
        own = {name: value for name, value in os.environ.items() if not name.startswith("QUORATE_")}
        self.enter_context(patch.dict(os.environ, own, XDG_STATE_HOME=str(self.drawer), clear=True))
        self.clock = self.enter_context(injected_clock())
        self.last_day = self.now + timedelta(days=SPAN_DAYS)
        self.post = Post(self, self.enter_context(MailServer()))
        self.club = Club()
        self.officer = None
        self.mishap = None
        self.backup = None
        self.entries, self.lost_keys, self._definitions, self.shown = {}, set(), {}, []
        self.serial = count(1)
        self._is_forbidden = False
        self.provider = None
        self.mishaps, self.allowed, self.notation = set(), [], Notation()
        self.enter_context(points())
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

    def share(self):
        self.say("the office is shared")
        self.installation.run("desk", "share", f"--output={self.drawer / 'handover'}")

    def hand_over(self, *, keeps_papers=False):
        """Lose the officer's machine, and go on with a new one that has only the keys.

        The papers are the files of elections that the officer may be about to hand in.
        """
        folder = self.installation.folder
        papers = {*folder.glob("*.toml"), *folder.glob("*.json")} - {folder / "organisation.toml"}
        self.say("the officer's machine is lost, and a new one joins")
        self.installation.wipe(papers if keeps_papers else ())
        self.clock.shift(LEASE_S)
        self.installation.run("desk", "join", self.drawer / "handover")
        self.installation.start_desk()

    def new_installation(self):
        folder = self.drawer / f"office-{next(self.serial)}"
        return self.enter_context(Installation(folder, self._nodes))

    @property
    def now(self):
        return datetime.now(UTC)

    def kept(self, election, what):
        """Return the path of something that the officer keeps about an election."""
        return self.drawer / f"{election.id}.{what}"

    def issue_code(self, person):
        """Note in the model that a person has a new code."""
        for each in self.club.freezes:
            each.new_codes += self.club.codes_of(person) * bool(person.code)
        person.code = next(self.serial)

    def code_of(self, person, occasion):
        """Return what stands for a person's valid code in an election or a meeting, or None."""
        if not self.club.has_electorates:
            return person.code
        if person not in occasion.codes and occasion.rights(person):
            occasion.codes[person] = next(self.serial)
        return occasion.codes[person] if occasion.rights(person) else None

    def read_site(self, path, election):
        """Return what the site gives an auditor who is invited to an election."""
        return self.installation.site.get(path, self.authorization(election))

    def authorization(self, election):
        """Return the headers with an election's read token, which all its readers have."""
        token = election.has_electorate and self.installation.client.get_read_token(election.name)
        return {"Authorization": f"Bearer {to_base64(token)}"} if token else {}

    def read_roll(self):
        """Return the product's list of members."""
        codes = ["--codes=letters.csv"] * (self.installation.folder / "letters.csv").exists()
        with awaiting_code_list():
            return self.installation.ask("roll", "list", *codes)["members"]

    def read_codes(self):
        """Return the rows of the code list's file, by login id."""
        with (self.installation.folder / "letters.csv").open(encoding="utf-8-sig") as table:
            return {row["name"]: row for row in csv.DictReader(table)}

    def knows(self, person):
        return person.id in self.entries

    def entry(self, person):
        """Return a person's last entry in that list, where the officer looks up their login id."""
        return self.entries[person.id]

    def entry_in(self, occasion, person):
        """Return a person's entry in an electorate, or None."""
        client = self.installation.client
        login = self.entry(person)["login_id"]
        [electorate] = [it.id for it in client.list_electorates() if it.name == occasion.name]
        return next(iter(client.list_entries(electorate, names=[login])), None)

    def look_up_guest(self, meeting, guest):
        client = self.installation.client
        electorate = client.get_meeting(meeting.name).terms.meeting_id
        guests = client.list_entries(electorate, guests=True)
        [entry] = [each for each in guests if each.display_name == guest.name]
        self.entries[guest.id] = {"number": entry.number}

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
            state = states[each.name]
            due = each.stage.upper()
            assert (state == "ANNULLED") == (due == "ANNULLED"), f"{each} is {state}, and not {due}"
            is_deleted = listed[each.name].HasField("delete_time")
            assert is_deleted == each.is_deleted, f"{each} is {'not ' * each.is_deleted}deleted"
            if due == "OPEN" and not each.meeting:
                ends = listed[each.name].end_time.ToDatetime(UTC)
                assert ends == each.ends, f"{each} ends at {ends}, and not at {each.ends}"
            if each.is_sealed:
                state = self.sealed_stage(each)
                state = _SEALED_STAGES.get(state, state)
            if listed[each.name].paper.awaited:
                state = "AWAITING"
            if state != due:
                return f"{each} goes from {state} to {due}"
            if (
                each.has_result
                and not each.announced
                and client.get_results(each.name).outcome.name != "AVAILABLE"
            ):
                return f"{each} has a result"
        return ""

    # Mishaps

    def submit(self, action, *, spoiled=None, repeatable=True, is_done=lambda: True, again=None):
        """Do one of the officer's actions, with the step's mishap. Return its last good answer.

        `is_done` says whether its work in the background has ended. `again` is what the officer
        does after a kill, if that is not the same action.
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
        until(is_done, "the action ends")
        if self.mishap == "repeated" and repeatable:
            self.mishaps.add("repeated")
            with self._unchanged("a repeated action"), suppress(RefusedError):
                answer = action()
        return answer

    def _submit_with_kill(self, action, is_done, again):
        choose = self.luck.about(next(self.actions))
        with Kill(choose) as kill:
            answer = action()
            until(lambda: kill.victim or is_done(), "the action ends")
        if not kill.victim:
            return answer
        self.mishaps.add("killed")
        self.say(f"the {kill.victim.place} is killed {kill.point}")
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
        until(is_done, "the action ends")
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

        race = Race(self.luck.about(next(self.actions)))
        mishap = self.mishap
        self.mishap = None
        refusals = race.run(lambda: refusal_of(at_command_line), lambda: refusal_of(at_desk))
        self.say(
            f"two officers take {race.turns} turns, and {sum(map(bool, refusals))} are refused"
        )
        self.mishap = mishap
        if mishap == "raced":
            self.mishaps.add("raced")
        return refusals

    def in_own_words(self, choose, what, action):
        """Do an action as people write, and plainly if the product refuses that form.

        Officers who are killed or race write plainly, since they cannot tell why they are refused.
        """
        plain = self.notation
        if self.mishap not in {"killed", "raced"}:
            self.notation = plain._replace(choose=choose.about(f"writing/{what}"))
            try:
                answer = action()
            except RefusedError:
                self.say(f"{what} is refused, and written plainly")
            else:
                self.say(f"{what} is taken as written")
                return answer
            finally:
                self.notation = plain
        return action()

    def attempt(self, action, *arguments, allowed, **options):
        """Do an action, which the product must refuse unless it is `allowed`. Return that."""
        self.allowed.append(allowed)
        with nullcontext() if allowed else self.refusal():
            action(*arguments, **options)
        return allowed

    @contextmanager
    def refusal(self):
        with self._unchanged("a refusal"):
            self._is_forbidden = True
            try:
                yield
            except RefusedError:
                self.say("refused")
            else:
                raise AssertionError("the product did what the rules forbid")
            finally:
                self._is_forbidden = False

    @contextmanager
    def _unchanged(self, by):
        before = self._state()
        yield
        after = self._state()
        changed = [part for part in before if before[part] != after[part]]
        assert not changed, f"{by} changed the {' and the '.join(changed)}"

    def _state(self):
        """Return what officers can change, without the stages that the node passes by itself."""
        here = self.installation
        roll = self.read_roll()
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
            "marks and papers": [
                str(here.client.get_election(it.name, as_officer=True).paper)
                for it in self.club.elections
                if it.paper_days and it.takes_marks
            ],
            "meetings": [
                (it.terms, it.state, it.present, it.proxies, [vote.draft for vote in it.votes])
                for it in meetings
            ],
        }
