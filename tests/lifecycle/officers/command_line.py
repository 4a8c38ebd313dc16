"""An officer at the command line."""

import json
import secrets
import shutil
from collections import Counter
from functools import partial

from lifecycle.bylaws import SEATS
from lifecycle.installation import RefusedError, quorate
from lifecycle.model import ANNULMENT_REASON, GUESTS, LATECOMERS, MAX_PROXIES, MIN_BALLOTS, MOTION
from lifecycle.notation import UNITS

CODES = "--codes=letters.csv"
TRUSTEES = ("first", "second")
TELLERS = ("Tess Teller", "Tom Tally")
QUESTION = "Who shall it be?"
_HAND_OPTIONS = {"Yes": "--for", "No": "--against", "Abstain": "--abstain"}


def toml(**settings):
    return "".join(f"{name} = {json.dumps(value)}\n" for name, value in settings.items())


def _flag(option, is_set):
    """Return the words for an option without a value: the option, or none."""
    return [option] if is_set else []


def _confirmation(election, papers):
    """Return the options with which the tellers confirm a count of papers."""
    missing = max(0, len(election.marks) - len(papers))
    tellers = [f"--teller={teller}" for teller in TELLERS]
    return [*tellers, f"--missing={missing}", *_flag("--compared", election.is_restored), "--yes"]


def rule_settings(election):
    """Return the fields of a question that its rule sets."""
    if not election.rule:
        return {}
    return {"method": election.rule.method, "seats": SEATS, **election.rule.settings}


def totals_of(election, papers):
    """Return what tellers add up for papers of one weight: by choice, "spoilt" and "valid"."""
    totals = Counter()
    for paper in papers:
        if election.rule and paper.choice:
            totals += election.rule.totals(election.choices, paper.choice, 1)
            totals["valid"] += 1
        else:
            totals[paper.choice or "spoilt"] += 1
    return totals


def _committee_settings(election):
    """Return the settings that say who votes, whether by name, and until when."""
    settings = {"groups": election.groups}
    if election.is_named:
        settings = {"voters": [person.number for person in election.fixed]}
    if election.is_roll_call:
        settings["roll_call"] = True
    if election.closes_when_all_voted:
        settings["close_when_all_voted"] = True
    return settings


def _election_file(election):
    """Return the TOML text that defines an election."""
    terms = {"name": election.name, **_committee_settings(election), "weighted": election.weighted}
    if election.kind == "plain":
        terms |= {"sealed": False, "title": election.name}
    elif election.kind == "secret":
        terms |= {"key_holder": "officer", "complaints": 0}  # the model confirms without waiting
    else:
        terms |= {"wait_board": 0, "wait_last": 0, "complaints": 0}
        terms |= {"trustees": TRUSTEES, "min_class": MIN_BALLOTS, "min_cast": MIN_BALLOTS}
    if election.counts_every_ballot:
        terms |= {"small": "accept", "min_class": 1}
    if election.has_electorate:
        terms["latecomers"] = LATECOMERS
        if election.officers_see_voters:
            terms["officers_see_voters"] = True
    if election.paper_days:
        terms["paper"] = f"{election.paper_days}d"
    terms["close_by_hand"] = True
    if election.choices == MOTION:
        question = toml(text=QUESTION, method="motion")
    else:
        question = toml(text=QUESTION, choices=election.choices, **rule_settings(election))
    if election.leaves_ties:
        question += toml(ties="none")
    if not election.elects_people:
        question += toml(elects_people=False)
    return f"{toml(**terms)}ends = {election.ends.isoformat()}\n[[questions]]\n{question}"


class CommandLine:
    """Does each action by typing the commands that the manual gives for it."""

    def __init__(self, world):
        self.world = world

    def _run(self, *words, **options):
        """Run a command. `options` are those of `World.submit`.

        The mishap "refused" first runs it with a voter's files, which permit nothing.
        """
        installation = self.world.installation
        return self.world.submit(
            lambda: installation.run(*words, messages=self.world.messages),
            spoiled=lambda: installation.run(f"--cluster={installation.public}", *words),
            **options,
        )

    def _login(self, person):
        return self.world.entry(person)["login_id"]

    def _details(self, person):
        return [
            f"--email={person.email}",
            f"--member-number={person.number}",
            f"--group={person.group}",
            f"--weight={self.world.notation.share(person.weight)}",
        ]

    def _share(self, election, weight):
        return self.world.notation.share(weight, is_share=election.weighted)

    # Members

    def import_list(self, file, people, *, remove, replace_codes, are_new=True):
        has_languages = any(person.language for person in people)
        options = [
            *_flag("--new-people", are_new),
            *_flag("--remove-absent", remove),
            *_flag("--keep-codes", not self._replaces(replace_codes)),
            *_flag("--map=language=Language", has_languages),
        ]
        unit = UNITS.get(self.world.notation.style)
        if unit:
            options.append(f"--weight-unit={unit}")
        self._run("roll", "import", file, CODES, "--yes", *options)

    def import_filtered_list(self, file, filters):
        options = [f"--where={condition}" for condition in filters]
        self._run("roll", "import", file, CODES, "--yes", "--remove-left-out", *options)

    def add(self, person, *, is_namesake, is_doubtful=False):
        """With `is_doubtful`, they share a detail with a removed member, and are another person."""
        options = _flag("--namesake", is_namesake or is_doubtful)
        self._run("roll", "add", person.name, CODES, *self._details(person), *options)

    def edit(self, person, edited, *, replace_code):
        self._run(
            "roll",
            "edit",
            self._login(person),
            CODES,
            f"--name={edited.name}",
            *self._details(edited),
            *_flag("--keep-codes", not self._replaces(replace_code)),
        )

    def _replaces(self, is_wanted):
        """Return whether a new address is to replace codes. With electorates, it always does."""
        return is_wanted or self.world.club.has_electorates

    def remove(self, person):
        self._run("roll", "remove", self._login(person))

    def new_code(self, person):
        words = "code", "reissue", self._login(person), CODES
        again = self._unless_recoded(person, self._run, *words)
        self._run(*words, repeatable=False, again=again)

    def _unless_recoded(self, person, action, *arguments):
        """Return what to do after a kill: look up the code, and act only if it is the old one."""

        def listed_code():
            return self.world.read_codes()[self._login(person)]

        old_code = listed_code()

        def again():
            self.world.invariants.check_codes(self.world.read_roll())
            if listed_code() == old_code:
                action(*arguments)

        return again

    def erase(self, person):
        self._run("roll", "erase", self._login(person), CODES, "--yes")

    # Mail

    def mail(self, occasion, kind):
        command = {"invitation": "invite", "reminder": "remind"}.get(kind, kind)
        self._run("mail", command, occasion.name, "--yes")

    def resend(self, occasion, person):
        self._run("mail", "resend", occasion.name, self._login(person), "--yes", repeatable=False)

    def invite_with_fresh_codes(self, occasion):
        words = "mail", "invite", occasion.name, "--fresh-codes", "--again", "--yes"

        def again():
            self.world.post.server.mails.clear()  # people use the later mail
            self._run(*words)

        self._run(*words, repeatable=False, again=again)

    def print_letters(self, occasion, kind="invitation"):
        """Return the table and the pages of the letters for those whom mail misses."""
        folder = self.world.installation.folder / f"letters-{secrets.token_hex(4)}"
        options = f"--election={occasion.name}", f"--kind={kind}", "--not-mailed"
        self.world.installation.run("letters", "letters.csv", *options, "-o", folder)
        return [(folder / name).read_text() for name in ("merge.csv", "letters.html")]

    # Elections

    def announce(self, election):
        file = self.world.installation.folder / f"{election.name}.toml"
        file.write_text(_election_file(election))
        if election.kind == "plain":
            self._run("election", "draft", file)
        if election.kind == "trustees":
            self._set_up_with_trustees(election, file)
        self._run("election", "announce", file if election.is_sealed else election.name, "--yes")

    def _set_up_with_trustees(self, election, file):
        """Carry the files of the three rounds between the officer and the trustees."""

        def ask_trustees(command, request_ending, answer_ending, *options):
            request = file.with_suffix(request_ending)
            for name in TRUSTEES:
                home = self._run_as_trustee(election, name, command, request, *options)
                answer = f"{name}{answer_ending}"
                shutil.copy(home / answer, file.with_name(f"{file.stem}-{answer}"))

        self.world.installation.run("election", "draft", file)
        ask_trustees("new", ".draft.json", ".keys.json")
        self._run("election", "freeze", file, "--yes")
        ask_trustees("accept", ".definition.json", ".accept.json", "--yes")
        self.world.installation.run("election", "collect", file)
        ask_trustees("check", ".accepts.json", ".checked.json")

    def _run_as_trustee(self, election, name, command, *words):
        """Run a trustee's command in their own folder, and return that folder."""
        home = self.world.scratch / f"{election.name}-{name}"
        if command == "new":
            home.mkdir()
            printed = quorate(home, "trustee", "new", *words, f"--as={name}", "--json")
            (home / "words").write_text(json.loads(printed)["words"])
        else:
            quorate(home, "trustee", command, *words, "--words-from=words")
        return home

    def hold_runoff(self, first, runoff):
        names = f"--name={runoff.name}", f"--title={runoff.name}"
        end = f"--end={runoff.ends.isoformat()}"
        self._run("election", "runoff", first.name, *names, end, "--yes")

    def fill_seat(self, first, winner, new_vote, *options):
        end = f"--end={new_vote.ends.isoformat()}"
        self._run("election", "fill-seat", first.name, winner, end, "--yes", *options)

    def close(self, election):
        self._run("election", "close", election.name, "--yes")

    def extend(self, election, ends):
        self._run("election", "extend", election.name, f"--end={ends.isoformat()}")

    def open_ballots(self, election):
        words = self.world.passphrase_file(election)
        backup = self.world.kept_file(election, "key")
        options = _flag(f"--words-from={words}", words.exists())
        if election.name in self.world.lost_keys:
            options += [f"--key={backup}", "--never-opened"]
        self._run("election", "open", election.name, "--yes", *options)

    def carry_to_trustees(self, election):
        record = self.world.kept_file(election, "carried")
        run = self.world.installation.run
        for name in TRUSTEES:
            record.unlink(missing_ok=True)
            run("record", "fetch", election.name, "-o", record)
            home = self._run_as_trustee(election, name, "open", record, "--yes")
            self.world.submit(partial(run, "election", "hand-in", home / f"{name}.qopening"))

    def publish(self, election):
        self._run("election", "publish", election.name)

    def review_write_ins(self, election, names):
        """`names` has the name for each spelling, or None if it is invalid."""
        listed = self.world.installation.run_json("election", "write-ins", election.name)
        question_id = listed["write_ins"][0]["question"]
        file = self.world.scratch / "decisions.json"
        file.write_text(json.dumps({question_id: names}))
        self._run("election", "write-ins", election.name, f"--decisions={file}", "--yes")

    def confirm(self, election):
        self._run("election", "confirm", election.name, "--yes")

    def set_clock_back(self):
        self._run("clock", "set-back", "--yes")

    def annul(self, election):
        self._run("election", "annul", election.name, f"--reason={ANNULMENT_REASON}", "--yes")

    def delete(self, election):
        self._run("election", "delete", election.name, "--yes")

    def resume(self, records, reopened):
        """`reopened` has elections with their members' copies, which need the key."""
        for election, record in reopened:
            words = self.world.passphrase_file(election)
            options = [f"--record={record}", f"--key={self.world.kept_file(election, 'key')}"]
            options += _flag(f"--words-from={words}", words.exists())
            self.world.installation.run("election", "resume", election.name, *options, "--yes")
        options = [f"--record={record}" for record in records]
        self._run("election", "resume", *options, "--no-record", "--yes")

    # Corrections

    def admit(self, election, person):
        self._run("election", "admit", election.name, self._login(person), "--yes")

    def replace_code(self, occasion, person):
        words = "election", "replace-code", occasion.name, self._login(person)
        again = self._unless_rekeyed(occasion, person, self._run, *words)
        self._run(*words, repeatable=False, again=again)

    def replaces_every_code(self, _occasion):
        """Return whether `replace_code` also replaces the person's codes for other occasions."""
        return False

    def _unless_rekeyed(self, occasion, person, action, *arguments):
        """Return what to do after a kill: act only if the electorate still has the old entry."""
        old_entry = self.world.entry_in(occasion, person)

        def again():
            if self.world.entry_in(occasion, person) == old_entry:
                action(*arguments)

        return again

    def dispute(self, election, person):
        self._run("election", "dispute", election.name, self._login(person), "--yes")

    def withdraw_candidate(self, election, name):
        self._run("election", "withdraw-candidate", election.name, name, "--yes")

    def post_notice(self, election, text):
        self._run("election", "notice", election.name, text, "--yes")

    def attach_document(self, name, file):
        self._run("document", "attach", name, str(file))

    def withdraw_document(self, name, file_name, _digest):
        self._run("document", "withdraw", name, file_name, "--yes")

    def add_remark(self, election, text):
        self._run("election", "remark", election.name, text, "--yes")

    # Paper

    def mark(self, election, member):
        self._run("paper", "mark", election.name, self._login(member))

    def count_papers(self, election, papers, *, as_totals):
        """Enter the papers, and finish. After a kill, only the second half may be left."""
        if as_totals and election.takes_totals:
            source = self._total_options(election, papers)
        else:
            source = [self._write_sheet(election, papers)]
        words = "paper", "enter", election.name, *source, *_confirmation(election, papers)
        again = partial(self.count_papers, election, papers, as_totals=as_totals)
        try:
            self._run(*words, again=again)
        except RefusedError as refusal:
            if "`quorate paper finish` completes it" not in str(refusal):
                raise
            self._run("paper", "finish", election.name, "--yes")

    def _total_options(self, election, papers):
        totals = Counter()
        for paper in papers:
            for choice, total in totals_of(election, [paper]).items():
                totals[choice, self._share(election, paper.weight)] += total
        return [f"--total={choice}={total}@{share}" for (choice, share), total in totals.items()]

    def _write_sheet(self, election, papers):
        question = election.id.removeprefix("Repeat: ") if election.meeting else QUESTION
        ending, content = self.world.notation.paper_sheet(election, question, papers, self._login)
        file = (self.world.scratch / "papers").with_suffix(ending)
        file.write_bytes(content)
        return file

    def finish_paper(self, election, papers):
        """Confirm the papers that were typed at the desk, or that there are none."""
        self._run("paper", "finish", election.name, *_confirmation(election, papers))

    # Meetings

    def create_meeting(self, meeting):
        self.plan_meeting(meeting)
        self._run("meeting", "begin", meeting.name)

    def plan_meeting(self, meeting):
        terms = {
            "name": meeting.name,
            "groups": meeting.groups,
            "weighted": meeting.weighted,
            "max_proxies": MAX_PROXIES,
        }
        if meeting.takes_paper:
            terms["paper"] = True
        file = self.world.scratch / "meeting.toml"
        file.write_text(toml(**terms))
        self._run("meeting", "create", file)
        self._run("meeting", "key", meeting.name)

    def check_in(self, meeting, people, *, present):
        numbers = [person.number for person in people]
        self._run("meeting", "check-in" if present else "check-out", meeting.name, *numbers)

    def give_proxy(self, meeting, member, holder):
        options = [f"--to={holder.number}", *_flag("--guest", self._is_new_guest(holder))]
        self._run("meeting", "proxy", meeting.name, member.number, *options)

    def _is_new_guest(self, holder):
        return holder.group == GUESTS and not self.world.knows(holder)

    def show_link(self, meeting, guest):
        return self.world.installation.run_json("meeting", "link", meeting.name, guest.name)["link"]

    def revoke_proxy(self, meeting, member):
        self._run("meeting", "revoke-proxy", meeting.name, member.number)

    def add_vote(self, vote, excluded):
        options = []
        if vote.choices != MOTION:
            options += [f"--candidate={candidate}" for candidate in vote.choices]
        for name, value in rule_settings(vote).items():
            option = f"--{name.replace('_', '-')}"
            options.append(option if value is True else f"{option}={value}")
        options += _flag("--secret", vote.is_sealed)
        if vote.weighted != vote.meeting.weighted:
            options.append("--weighted" if vote.weighted else "--one-vote-each")
        options += _flag("--roll-call", vote.is_roll_call)
        if excluded:
            options.append(f"--exclude={excluded.number}")
        # With this, a command that is typed again adds no second vote.
        options.append(f"--request-id={secrets.token_hex(16)}")
        self._run("meeting", "add", vote.meeting.name, vote.id, *options)

    def add_amendment(self, amendment, motion):
        options = f"--amends={motion.name}", f"--request-id={secrets.token_hex(16)}"
        self._run("meeting", "add", motion.meeting.name, amendment.id, *options)

    def order_roll_calls(self, meeting, *, is_on):
        self._run("meeting", "roll-call", meeting.name, *_flag("--off", not is_on))

    def write_amended_wording(self, motion):
        self.reword_vote(motion, same_meaning=False)

    def reword_vote(self, vote, *, same_meaning):
        answer = "--same-meaning" if same_meaning else "--new-meaning"
        self._run("meeting", "reword", vote.meeting.name, vote.name, vote.id, answer)

    def open_vote(self, vote):
        self._run("meeting", "open", vote.meeting.name, vote.name, "--yes")

    def enter_hands(self, vote, totals):
        options = []
        for choice, total in totals.items():
            option = _HAND_OPTIONS.get(choice, f"--total={choice}")
            options.append(f"{option}={self._share(vote, total)}")
        self._run("meeting", "hands", vote.meeting.name, vote.name, *options, "--yes")

    def repeat_vote(self, vote):
        self._run("meeting", "repeat", vote.meeting.name, vote.name, "--yes")

    def close_vote(self, vote):
        self._run("meeting", "close", vote.meeting.name, vote.name, "--yes")

    def end_meeting(self, meeting):
        self._run("meeting", "end", meeting.name, "--yes")
