"""What must hold after every step. `World` checks that a refusal changes nothing."""

import io
import json
import zipfile
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote

from lifecycle.officers.command_line import QUESTION
from lifecycle.results import (
    check_every_form,
    check_roll_calls,
    check_same_minutes,
    check_text,
    read_minutes,
    words_of,
)
from quorate_client import VoterKey
from quorate_common import age
from quorate_operations.backups.keys import load_identity
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats.definition import format_fingerprint


class Invariants:
    def __init__(self, world):
        self._world = world
        self._checked = set()

    def check(self):
        world = self._world
        world.settle()
        world.post.deliver()
        self.check_members()
        if world.club.has_electorates:
            self._a_code_is_for_one_election()
            self._strangers_read_nothing()
        else:
            self._exactly_the_entitled_can_vote()
        self._the_desk_lists_the_proxies()
        for each in world.club.elections:
            if each.has_result:
                self._the_result_is_the_count_for_ever(each)
            if each.is_sealed and not each.is_deleted:
                self._the_record_passes_the_audit(each)
        self._minutes_never_change()
        self._erased_names_are_nowhere()

    def _is_new(self, *state):
        """Return whether this installation is seen in such a state for the first time."""
        key = (self._world.installation.folder, *state)
        is_new = key not in self._checked
        self._checked.add(key)
        return is_new

    def check_members(self):
        world = self._world
        fields = ("display_name", "email", "member_number", "group", "weight")
        roll = world.read_roll()
        listed = {tuple(entry[field] for field in fields): entry for entry in roll}
        lines = {each.line for each in world.club.members}
        assert listed.keys() == lines, (
            f"the roll has {listed.keys() - lines}, and lacks {lines - listed.keys()}"
        )
        assert len(roll) == len(lines), "somebody is on the roll twice"
        world.entries |= {each.id: listed[each.line] for each in world.club.members}
        for each in world.club.members:
            assert listed[each.line].get("language", "") == each.language, f"{each}: wrong language"
        self.check_codes(roll)

    def check_codes(self, roll):
        """Check that the code list has a code for each member, and that the roll has its keys."""
        world = self._world
        client = world.installation.client
        rows = world.read_codes() if roll else {}
        voters = {each.name: each for each in client.list_voters()}
        assert voters.keys() == {each["login_id"] for each in roll}, "the roll is listed wrongly"
        for login, voter in voters.items():
            assert login in rows, f"{login} is on the roll, and not in the code list"
            if self._is_new(code := rows[login]["code"], login, voter.public_key):
                keys = VoterKey.from_code(login, code, client.get_roll_head().cluster)
                assert keys.public_bytes == voter.public_key, (
                    f"the roll does not accept the listed code of {login}"
                )

    def _exactly_the_entitled_can_vote(self):
        """Try each code again whenever its owner's entry or ballots, or the open votes, change."""
        world = self._world
        club = self._world.club
        people = {each.id: each for each in club.people}
        for voter in world.post.voters.values():
            person = people.get(voter.owner)
            entry = str(world.entries.get(voter.owner))
            if person is None or person.code != voter.issue:
                assert not self._is_new(voter, entry) or voter.offered() is None, (
                    f"a former code of {person} still logs in"
                )
                continue
            elections = {it.name: bool(it.uncast(person)) for it in club.open if not it.meeting}
            if club.occasions and self._is_new(voter, entry, str(elections)):
                offered = voter.offered()
                due = set(filter(elections.get, elections))
                assert offered is not None, f"the code of {person} does not log in"
                assert offered == due, (
                    f"{person} is offered a ballot in {offered}, and has one in {due}"
                )
            for vote in (each for each in club.open if each.meeting):
                meeting = vote.meeting
                due = [*vote.uncast(person)]
                if self._is_new(
                    voter, entry, vote, len(due), person in meeting.present, str(meeting.proxies)
                ):
                    ballots = len(voter.meeting_ballots(meeting))
                    assert ballots == len(due), (
                        f"{person} is offered {ballots} ballots in {vote}, and votes for {due}"
                    )

    def _a_code_is_for_one_election(self):
        world = self._world
        club = self._world.club
        people = {each.id: each for each in club.people}
        occasions = {it.name: it for it in (*club.elections, club.meeting) if it}
        for voter in world.post.voters.values():
            person, [name] = people.get(voter.owner), voter.links
            if name in {each.name for each in club.past_meetings}:
                continue
            occasion = occasions.get(name)
            is_valid = person and occasion and world.code_of(person, occasion) == voter.issue
            is_election = occasion is not club.meeting
            if not is_valid or (is_election and occasion.is_deleted):
                assert not self._is_new(voter) or voter.offered() is None, (
                    f"a former code of {person} for {name} still logs in"
                )
                continue
            due = {name} if is_election and occasion.uncast(person) else set()
            if self._is_new(voter, str(due), str(club.open)) and (
                not is_election or occasion.stage != "annulled"
            ):
                offered = voter.offered()
                assert offered == due, f"the code of {person} for {name} votes in {offered}"

    def _strangers_read_nothing(self):
        club = self._world.club
        site = self._world.installation.site
        for each in club.elections:
            if self._is_new("strangers", each.id, each.stage):
                self._world.read_site(f"/result?name={each.name}", each)  # fills the caches
                for path in ("/", "/result", "/result.json", "/certificate", "/small-print"):
                    answer = site.request(f"{path}?name={each.name}", None, {}, {})
                    unknown = site.request(f"{path}?name=x{each.name}", None, {}, {})
                    assert answer[0] == unknown[0], f"{path} tells a stranger of {each}"
                    assert QUESTION not in answer[1], f"a stranger reads {each} at {path}"

    def _the_desk_lists_the_proxies(self):
        if meeting := self._world.club.meeting:
            counting = sum(of is not by for of, (by, _) in meeting.entitled(None).items())
            if self._is_new(meeting, due := (len(meeting.proxies), counting)):
                page = self._world.installation.browser.get(f"/meeting/proxies?name={meeting.name}")
                shown = tuple(map(words_of(page.text).split().count, ("Revoke", "Counts")))
                assert shown == due, f"the proxies, and those that count, are {shown} and not {due}"

    def _the_result_is_the_count_for_ever(self, election):
        if self._is_new(election.id, election.is_deleted):
            check_every_form(self._world, election)
        served = self._world.installation.client.get_results(election.name)
        if not self._is_new(
            election.id,
            election.is_deleted,
            election.stage,
            str(served),
            str([(each.group, each.weight) for each in self._world.club.members]),
        ):
            return
        now = json.loads(self._world.read_site(f"/result.json?name={election.name}", election))
        now.pop("about_sealed", None)  # says whether it is final yet
        now.pop("corrections", None)  # a dispute may follow, and older nodes state none
        first = election.announced.setdefault("json", now)
        assert now == first, f"the published result of {election} has changed from {first} to {now}"

    def _the_record_passes_the_audit(self, election):
        world = self._world
        here = self._world.installation
        e = world.definition(election).e
        record = world.read_site(f"/sealed/record?e={to_base64(e)}", election)
        if not self._is_new(record, election.stage):
            return
        file = world.kept(election, f"{election.stage}.qrecord")
        file.write_bytes(record)
        report = here.ask("audit", file, f"--fingerprint={format_fingerprint(e)}")
        assert report["good"], f"the record of {election} fails the audit: {report['findings']}"
        if election.has_electorate:
            others = {it.id for it in world.club.elections if not it.meeting} - {election.id}
            rest = record.replace(election.id.encode(), b"")  # a repeat's name has the first one's
            assert not [it for it in others if it.encode() in rest], f"{election} names others"
        for each in report["outcomes"] if election.has_result else ():
            check_text(election, each["sentence"], "the audit", has_votes=False)

    def _minutes_never_change(self):
        """Read them again whenever the members or the elections have changed."""
        world = self._world
        club = self._world.club
        erased = {each.id: each for each in club.people if each.is_erased}
        for meeting in club.past_meetings:
            votes = [each for each in club.elections if each.meeting is meeting]
            deleted = [each.id for each in votes if each.is_deleted]
            if votes and len(deleted) == len(votes):
                continue  # the attendance goes with the last vote
            if not self._is_new(
                meeting.name, str([(it.line, it.code) for it in club.people]), *erased, *deleted
            ):
                continue
            now = read_minutes(world, meeting)
            since = erased.keys() - meeting.erased
            roll_calls = [each for each in votes if each.is_roll_call and each.has_result]
            check_roll_calls(world, meeting, roll_calls, has_names=False)
            if (gone := sum(each.is_deleted for each in roll_calls)) > meeting.deleted_roll_calls:
                meeting.minutes, meeting.deleted_roll_calls = now, gone  # their names have gone
            for form, first in meeting.minutes.items():
                check_same_minutes(first, now[form], [erased[it] for it in since], form)
            meeting.minutes, meeting.erased = now, set(erased)

    def _erased(self):
        """Return the names and addresses that only erased people have had."""
        details = {True: set(), False: {""}}
        for each in self._world.club.people:
            details[each.is_erased] |= {each.name, each.email, *each.former_details}
        return frozenset(details[True] - details[False])

    def _search(self, files):
        spellings = {
            form.encode()
            for it in self._erased()
            for form in (it, quote(it), json.dumps(it)[1:-1], it.replace("'", "&#39;"))
        }
        for name, content in files:
            folded = content.lower()
            for each in spellings:
                assert each.lower() not in folded, f"the erased {each.decode()!r} is in {name}"

    def _erased_names_are_nowhere(self):
        if not (erased := self._erased()):
            return
        here = self._world.installation
        away = Path("cluster/nodes", here.absent or "none")  # it purges when it is back
        self._search(each for each in _files_in(here.folder) if away not in each[0].parents)
        if self._is_new(erased):
            meetings = {each.meeting.name for each in self._world.club.elections if each.meeting}
            pages = ["/roll/former", "/log", *(f"/meeting/minutes?name={it}" for it in meetings)]
            self._search(
                (path, here.browser.get(path).raise_for_status().content) for path in pages
            )

    def check_backup(self, file):
        if self._erased():
            key = load_identity(self._world.installation.cluster / "backup.key")
            with (
                Path(file).open("rb") as encrypted,
                zipfile.ZipFile(io.BytesIO(b"".join(age.decrypt(key, encrypted)))) as archive,
            ):
                self._search(
                    (f"a new backup's {it}", archive.read(it)) for it in archive.namelist()
                )


def _files_in(folder):
    for path in folder.rglob("*"):
        with suppress(FileNotFoundError, IsADirectoryError):
            yield path.relative_to(folder), path.read_bytes()
