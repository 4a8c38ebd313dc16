"""The invariants that must hold after every step. `World` checks that a refusal changes nothing.

A story has no time to repeat every check after every step. So most checks name the state that they
depend on, and run only when `_is_new` has not seen that state.
"""

import io
import json
import zipfile
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote

from lifecycle.committees import check_committee
from lifecycle.model import ANNULMENT_REASON
from lifecycle.officers.command_line import QUESTION
from lifecycle.register import check_register
from lifecycle.results import (
    check_every_form,
    check_first_round,
    check_roll_calls,
    check_same_minutes,
    check_text,
    check_unlike_bounds,
    read_minutes,
    without_review_details,
    words_of,
)
from quorate_client import VoterKey
from quorate_client.backups.keys import load_identity
from quorate_common import age
from quorate_proto.signing.encoding import to_base64
from quorate_record.audit.reader import read_record
from quorate_record.audit.report import Report
from quorate_record.formats import archive
from quorate_record.formats.definition import format_fingerprint
from support import second_reader
from support.pages.scriptless_officer import DeskPage

_PUBLIC_PATHS = ("/", "/result", "/result.json", "/certificate", "/small-print")


class Invariants:
    """Compares the product with the model."""

    def __init__(self, world):
        self._world = world
        self._checked = set()
        self._decision_numbers = {}

    def check(self):
        world = self._world
        world.settle()
        world.post.deliver()
        self.check_members()
        if world.club.has_electorates:
            self._check_codes_open_one_occasion()
            self._check_strangers_read_nothing()
        else:
            self._check_lasting_codes()
        self._check_listed_proxies()
        self._check_conventions()
        for election in world.club.removed.values():
            self._check_links_give_reason(election)
        for election in world.club.elections:
            if election.has_result:
                self.check_result(election)
                self._check_committee(election)
            if election.is_sealed and not election.is_deleted:
                self._check_record(election)
        self._check_past_minutes()
        self._check_erased_names_are_nowhere()
        world.crashes.check()

    def _is_new(self, *state):
        """Return whether this installation is seen in such a state for the first time."""
        key = (self._world.installation.folder, *state)
        is_new = key not in self._checked
        self._checked.add(key)
        return is_new

    def check_members(self):
        """Check that the roll has exactly the model's members, and remember their entries."""
        world = self._world
        fields = ("display_name", "email", "member_number", "group", "weight")
        roll = world.read_roll()
        listed = {}
        for entry in roll:
            row = tuple(entry[field] for field in fields)
            listed[row] = entry
        expected = {member.row for member in world.club.members}
        assert listed.keys() == expected, (
            f"the roll has {listed.keys() - expected}, and lacks {expected - listed.keys()}"
        )
        assert len(roll) == len(expected), "somebody is on the roll twice"
        world.entries |= {member.id: listed[member.row] for member in world.club.members}
        for member in world.club.members:
            assert listed[member.row].get("language", "") == member.language, (
                f"{member}: wrong language"
            )
        self.check_codes(roll)

    def check_codes(self, roll):
        """Check that the code list has a code for each member, and that the roll has its keys."""
        world = self._world
        client = world.installation.client
        rows = world.read_codes() if roll else {}
        voters = {voter.name: voter for voter in client.list_voters()}
        assert voters.keys() == {entry["login_id"] for entry in roll}, "the roll is listed wrongly"
        for login, voter in voters.items():
            assert login in rows, f"{login} is on the roll, and not in the code list"
            code = rows[login]["code"]
            if self._is_new(code, login, voter.public_key):
                keys = VoterKey.from_code(login, code, client.get_roll_head().cluster)
                assert keys.public_bytes == voter.public_key, (
                    f"the roll does not accept the listed code of {login}"
                )

    def _check_lasting_codes(self):
        """Check that exactly the entitled can vote, and that a former code does not log in."""
        world = self._world
        people = {person.id: person for person in world.club.people}
        for voter in world.post.voters.values():
            person = people.get(voter.owner)
            entry = str(world.entries.get(voter.owner))
            if person is not None and person.code == voter.issue:
                self._check_offered_elections(voter, person, entry)
                self._check_offered_meeting_ballots(voter, person, entry)
            elif self._is_new(voter, entry):
                assert voter.offered() is None, f"a former code of {person} still logs in"

    def _check_offered_elections(self, voter, person, entry):
        club = self._world.club
        can_vote_in = {
            election.name: bool(election.uncast(person)) for election in club.open_outside_meetings
        }
        if club.occasions and self._is_new(voter, entry, str(can_vote_in)):
            offered = voter.offered()
            expected = {name for name, can_vote in can_vote_in.items() if can_vote}
            assert offered is not None, f"the code of {person} does not log in"
            assert offered == expected, (
                f"{person} is offered a ballot in {offered}, and has one in {expected}"
            )

    def _check_offered_meeting_ballots(self, voter, person, entry):
        for vote in self._world.club.open_elections:
            meeting = vote.meeting
            if not meeting:
                continue
            members = list(vote.uncast(person))
            is_present = person in meeting.present
            if self._is_new(voter, entry, vote, len(members), is_present, str(meeting.proxies)):
                ballots = len(voter.meeting_ballots(meeting))
                assert ballots == len(members), (
                    f"{person} is offered {ballots} ballots in {vote}, and votes for {members}"
                )

    def _check_codes_open_one_occasion(self):
        """Check that an electorate's code votes only there, and a former one does not log in."""
        world = self._world
        club = world.club
        people = {person.id: person for person in club.people}
        occasions = {election.name: election for election in club.elections}
        if club.meeting:
            occasions[club.meeting.name] = club.meeting
        past_meetings = {meeting.name for meeting in club.past_meetings}
        for voter in world.post.voters.values():
            [name] = voter.links
            if name in past_meetings:
                continue
            person = people.get(voter.owner)
            occasion = occasions.get(name)
            is_valid = person and occasion and world.code_of(person, occasion) == voter.issue
            is_election = occasion is not club.meeting
            if not is_valid or (is_election and occasion.is_deleted):
                if self._is_new(voter):
                    assert voter.offered() is None, (
                        f"a former code of {person} for {name} still logs in"
                    )
                continue
            expected = {name} if is_election and occasion.uncast(person) else set()
            is_annulled = is_election and occasion.stage == "annulled"
            if self._is_new(voter, str(expected), str(club.open_elections)) and not is_annulled:
                offered = voter.offered()
                assert offered == expected, f"the code of {person} for {name} votes in {offered}"

    def _check_strangers_read_nothing(self):
        """Check that the site answers a stranger as if the election did not exist."""
        site = self._world.installation.site
        for election in self._world.club.elections:
            if not self._is_new("strangers", election.id, election.stage):
                continue
            self._world.read_site(f"/result?name={election.name}", election)  # fills the caches
            for path in _PUBLIC_PATHS:
                status, page = site.request(f"{path}?name={election.name}", None, {}, {})
                status_if_unknown, _ = site.request(f"{path}?name=x{election.name}", None, {}, {})
                assert status == status_if_unknown, f"{path} tells a stranger of {election}"
                assert QUESTION not in page, f"a stranger reads {election} at {path}"

    def _check_listed_proxies(self):
        """Check how many proxies the desk lists, and how many of them it says count."""
        meeting = self._world.club.meeting
        if not meeting:
            return
        entitled = meeting.entitled(excluded=None)
        represented = [member for member, (caster, _) in entitled.items() if caster is not member]
        expected = len(meeting.proxies), len(represented)
        if self._is_new(meeting, expected):
            page = self._world.installation.browser.get(f"/meeting/proxies?name={meeting.name}")
            words = words_of(page.text).split()
            listed = words.count("Revoke"), words.count("Counts")
            assert listed == expected, (
                f"the proxies, and those that count, are {listed} and not {expected}"
            )

    def _check_conventions(self):
        """Check that the desk has the region and the word for shares that were set."""
        conventions = self._world.club.conventions
        if not conventions:
            return
        page = self._world.installation.browser.get("/settings")
        [form] = [form for form in DeskPage(page.text).forms if "shares_word" in form.offered]
        for setting, value in conventions.items():
            shown = form.fields.get(setting)
            assert shown == [value], f"the desk has the {setting} {shown}, and not {value}"

    def _check_links_give_reason(self, removed):
        """Check that members' links say why an election is gone, until its name is used again."""
        world = self._world
        club = world.club
        stages = [election.stage for election in club.elections if election.name == removed.name]
        if stages == ["annulled"]:
            return  # its successor gives the same reason
        erased = len([person for person in club.people if person.is_erased])
        for member in club.members:
            issue = removed.codes.get(member) if removed.has_electorate else member.code
            for voter in world.post.voters.values():
                has_link = voter.issue == issue and removed.name in voter.links
                if has_link and self._is_new("removal", voter, removed, bool(stages), erased):
                    text = words_of(voter.follow_link(removed))
                    gives_reason = ANNULMENT_REASON in text
                    assert gives_reason != bool(stages), f"{member} reads of {removed}: {text}"

    def check_result(self, election):
        """Check that a result is the model's count, and stays as it was first published."""
        world = self._world
        version = election.id, election.is_deleted, election.is_reviewed, *election.remarks
        if election.runoff:
            if self._is_new(*version, election.runoff.is_deleted):
                check_first_round(world, election)
        elif self._is_new(*version):
            check_every_form(world, election)
        state = election.is_deleted, election.is_reviewed, election.stage
        served = str(world.installation.client.get_results(election.name))
        roll = str([(member.group, member.weight) for member in world.club.members])
        if not self._is_new(election.id, *state, served, roll):
            return
        current = json.loads(world.read_site(f"/result.json?name={election.name}", election))
        current.pop("about_sealed", None)  # says whether it is final yet
        current.pop("corrections", None)  # a dispute may follow, and older nodes state none
        signed = election.announced.setdefault("signed", current["result"])
        assert current["result"] == signed, f"the signed result of {election} has changed"
        first = election.announced.setdefault("json", current)
        if election.is_deleted and "write_ins" in current:
            check_unlike_bounds(first, current)
            first, current = without_review_details(first), without_review_details(current)
        assert current == first, (
            f"the published result of {election} has changed from {first} to {current}"
        )

    def _check_committee(self, election):
        """Check an election's roll call and early close, whenever its voters may have changed."""
        if election.meeting or not (election.is_roll_call or election.closes_when_all_voted):
            return
        erased = frozenset(person.id for person in election.fixed if person.is_erased)
        if self._is_new("committee", election.id, election.is_deleted, erased):
            check_committee(self._world, election)
            if election.is_decision:
                check_register(self._world, election, self._decision_numbers)

    def _check_record(self, election):
        """Check that a sealed election's record passes the audit, and save it for a restore."""
        world = self._world
        election_hash = world.definition(election).e
        record = world.read_site(f"/sealed/record?e={to_base64(election_hash)}", election)
        if not self._is_new(record, election.stage):
            return
        file = world.kept_file(election, f"{election.progress}.qrecord")
        file.write_bytes(record)
        fingerprint = format_fingerprint(election_hash)
        report = world.installation.run_json("audit", file, f"--fingerprint={fingerprint}")
        assert report["good"], f"the record of {election} fails the audit: {report['findings']}"
        assert not second_reader.wrong(record), (
            f"the second reader refuses the record of {election}"
        )
        self._check_copies(election, record, fingerprint)
        if election.has_electorate:
            rest = record.replace(election.id.encode(), b"")  # a repeat's name has the first one's
            for other in world.club.elections:
                if not other.meeting and other.id != election.id:
                    assert other.id.encode() not in rest, f"{election} names others"
        if election.has_result:
            for outcome in report["outcomes"]:
                check_text(election, outcome["sentence"], "the audit", has_votes=False)

    def _check_copies(self, election, record, fingerprint):
        """Check that members get no rare vote, and save and recount the full record of such."""
        world = self._world
        if not archive.is_members_copy(record):
            read = read_record(archive.read(record), Report())
            shows_votes = b'"tracker":' in record
            assert not (shows_votes and read.needs_members_copy()), f"{election} shows rare votes"
            return
        assert b'"tracker":' not in record, f"the members' copy of {election} shows a vote"
        file = world.kept_file(election, f"{election.progress}.full.qrecord")
        world.installation.run("record", "fetch", election.name, "--full", "-o", file)
        report = world.installation.run_json("audit", file, f"--fingerprint={fingerprint}")
        assert report["recounted"] == bool(report["results"]), f"{election} is not recounted"

    def _check_past_minutes(self):
        """Check that minutes stay the same, whenever the members or the elections have changed."""
        club = self._world.club
        erased = {person.id: person for person in club.people if person.is_erased}
        people = str([(person.row, person.code) for person in club.people])
        for meeting in club.past_meetings:
            votes = [vote for vote in club.elections if vote.meeting is meeting]
            deleted = [vote.id for vote in votes if vote.is_deleted]
            if votes and len(deleted) == len(votes):
                continue  # the attendance goes with the last vote
            if self._is_new(meeting.name, people, *erased, *deleted):
                self._compare_minutes(meeting, votes, erased)

    def _compare_minutes(self, meeting, votes, erased):
        """Compare a meeting's minutes with their last reading. `erased` has people by their id."""
        minutes = read_minutes(self._world, meeting)
        roll_calls = [vote for vote in votes if vote.is_roll_call and vote.has_result]
        check_roll_calls(self._world, meeting, roll_calls, has_names=False)
        detailed = [vote for vote in votes if vote in roll_calls or vote.is_reviewed]
        deleted_details = len([vote for vote in detailed if vote.is_deleted])
        if deleted_details > meeting.deleted_details:
            # A roll call's names and a review's exact figures go with the ballots, so the
            # comparison starts afresh.
            meeting.minutes = minutes
            meeting.deleted_details = deleted_details
        newly_erased = [erased[person_id] for person_id in erased.keys() - meeting.erased]
        for form, earlier in meeting.minutes.items():
            check_same_minutes(earlier, minutes[form], newly_erased, form)
        meeting.minutes = minutes
        meeting.erased = set(erased)

    def _erased_details(self):
        """Return the names and addresses that only erased people have had."""
        erased = set()
        remaining = {""}
        for person in self._world.club.people:
            details = {person.name, person.email, *person.former_details}
            if person.is_erased:
                erased |= details
            else:
                remaining |= details
        return frozenset(erased - remaining)

    def _check_no_erased_details_in(self, files):
        """Search pairs of a name and its content, also for details in URLs, JSON and HTML."""
        spellings = set()
        for detail in self._erased_details():
            in_json = json.dumps(detail)[1:-1]
            in_html = detail.replace("'", "&#39;")
            spellings |= {detail, quote(detail), in_json, in_html}
        for name, content in files:
            lowered = content.lower()
            for spelling in spellings:
                assert spelling.encode().lower() not in lowered, (
                    f"the erased {spelling!r} is in {name}"
                )

    def _check_erased_names_are_nowhere(self):
        erased = self._erased_details()
        if not erased:
            return
        installation = self._world.installation
        # An absent node purges its disk when it is back.
        absent_node = Path("cluster/nodes", installation.absent or "none")
        self._check_no_erased_details_in(
            (path, content)
            for path, content in _files_in(installation.folder)
            if absent_node not in path.parents
        )
        if self._is_new(erased):
            meetings = {vote.meeting.name for vote in self._world.club.elections if vote.meeting}
            paths = ["/roll/former", "/log"]
            paths += [f"/meeting/minutes?name={name}" for name in meetings]
            self._check_no_erased_details_in(
                (path, installation.browser.get(path).raise_for_status().content) for path in paths
            )

    def check_backup(self, file):
        """Check that a new backup has no erased name or address."""
        if not self._erased_details():
            return
        key = load_identity(self._world.installation.cluster / "backup.key")
        with Path(file).open("rb") as encrypted:
            decrypted = b"".join(age.decrypt(key, encrypted))
        with zipfile.ZipFile(io.BytesIO(decrypted)) as archive:
            self._check_no_erased_details_in(
                (f"a new backup's {name}", archive.read(name)) for name in archive.namelist()
            )


def _files_in(folder):
    """Yield the relative path and the content of each file. Running servers may delete some."""
    for path in folder.rglob("*"):
        with suppress(FileNotFoundError, IsADirectoryError):
            yield path.relative_to(folder), path.read_bytes()
