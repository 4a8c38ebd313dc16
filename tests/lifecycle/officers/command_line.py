"""An officer at the command line."""

import json
import secrets
import shutil
from collections import Counter

from lifecycle.installation import RefusedError, quorate
from lifecycle.model import GUESTS, LATECOMERS, MAX_PROXIES, MIN_BALLOTS, MOTION
from lifecycle.notation import UNITS

CODES = "--codes=letters.csv"
TRUSTEES = ("first", "second")
TELLERS = ("Tess Teller", "Tom Tally")
QUESTION = "Who shall it be?"
ACCESS = {"codes": "election", "audience": "members"}


def _toml(**settings):
    return "".join(f"{name} = {json.dumps(value)}\n" for name, value in settings.items())


def _confirmation(election, papers):
    missing = max(0, len(election.marks) - len(papers))
    tellers = (f"--teller={each}" for each in TELLERS)
    return [*tellers, f"--missing={missing}", *["--compared"] * election.is_restored, "--yes"]


class CommandLine:
    def __init__(self, world):
        self.world = world

    def _type(self, *words, **options):
        """Type a command. Its mishap is to be typed with a voter's files, which permit nothing."""
        here = self.world.installation
        return self.world.submit(
            lambda: here.run(*words, shown=self.world.shown),
            spoiled=lambda: here.run(f"--cluster={here.public}", *words),
            **options,
        )

    def _login(self, person):
        return self.world.entry(person)["login_id"]

    def _details(self, person):
        options = ("email", "member-number", "group", "weight")
        values = (*person.line[1:4], self.world.notation.share(person.weight))
        return [f"--{name}={value}" for name, value in zip(options, values, strict=True)]

    def _share(self, election, weight):
        return self.world.notation.share(weight, is_share=election.weighted)

    # Members

    def import_list(self, file, people, *, remove, replace_codes, are_new=True):
        options = ["--remove-absent"] * remove + ["--replace-readdressed-codes"] * replace_codes
        options += ["--map=language=Language"] * any(each.language for each in people)
        if unit := UNITS.get(self.world.notation.style):
            options.append(f"--weight-unit={unit}")
        self._type("roll", "import", file, CODES, "--yes", *["--new-people"] * are_new, *options)

    def add(self, person, *, is_namesake, is_doubtful=False):
        """With `is_doubtful`, they share a detail with a removed member, and are another person."""
        options = ["--namesake"] * (is_namesake or is_doubtful)
        self._type("roll", "add", person.name, CODES, *self._details(person), *options)

    def edit(self, person, edited, *, replace_code):
        self._type(
            "roll",
            "edit",
            self._login(person),
            CODES,
            f"--name={edited.name}",
            *self._details(edited),
        )
        if replace_code:
            self.new_code(person)

    def remove(self, person):
        self._type("roll", "remove", self._login(person))

    def new_code(self, person):
        words = "code", "reissue", self._login(person), CODES
        self._type(*words, repeatable=False, again=self._unless_recoded(person, self._type, *words))

    def _unless_recoded(self, person, action, *arguments):
        """Return what to do after a kill: look up the code, and act only if it is the old one."""

        def code():
            return self.world.read_codes()[self._login(person)]

        def again():
            self.world.invariants.check_codes(self.world.read_roll())
            if code() == old:
                action(*arguments)

        old = code()
        return again

    def erase(self, person):
        self._type("roll", "erase", self._login(person), CODES, "--yes")

    # Mail

    def mail(self, occasion, kind):
        command = {"invitation": "invite", "reminder": "remind"}.get(kind, kind)
        self._type("mail", command, occasion.name, "--yes")

    def resend(self, occasion, person):
        self._type("mail", "resend", occasion.name, self._login(person), "--yes", repeatable=False)

    def invite_with_fresh_codes(self, occasion):
        def again():
            self.world.post.server.mails.clear()  # people use the later mail
            self._type(*words)

        words = "mail", "invite", occasion.name, "--fresh-codes", "--again", "--yes"
        self._type(*words, repeatable=False, again=again)

    def print_letters(self, occasion):
        """Return the table and the pages of the letters for those whom mail misses."""
        folder = self.world.installation.folder / f"letters-{secrets.token_hex(4)}"
        self.world.installation.run(
            "letters", "letters.csv", f"--election={occasion.name}", "--not-mailed", "-o", folder
        )
        return [(folder / name).read_text() for name in ("merge.csv", "letters.html")]

    # Elections

    def announce(self, election):
        name = election.name
        file = self.world.installation.folder / f"{election.name}.toml"
        terms = {
            "plain": {"sealed": False, "title": name},
            "secret": {"key_holder": "officer"},
            "trustees": dict.fromkeys(("wait_board", "wait_last", "complaints"), 0)
            | {"trustees": TRUSTEES, "min_class": MIN_BALLOTS, "min_cast": MIN_BALLOTS},
        }[election.kind]
        if election.counts_every_ballot:
            terms |= {"small": "accept", "min_class": 1}
        if election.has_electorate:
            terms |= ACCESS | {"latecomers": LATECOMERS}
            terms |= {"officers_see_voters": True} if election.officers_see_voters else {}
        if election.paper_days:
            terms["paper"] = f"{election.paper_days}d"
        question = (
            {"method": "motion"} if election.choices == MOTION else {"choices": election.choices}
        )
        file.write_text(
            _toml(name=name, groups=election.groups, weighted=election.weighted, **terms)
            + f"close_by_hand = true\nends = {election.ends.isoformat()}\n[[questions]]\n"
            + _toml(text=QUESTION, **question)
        )
        if election.kind == "plain":
            self._type("election", "draft", file)
        if election.kind == "trustees":
            self._set_up_with_trustees(election, file)
        self._type("election", "announce", file if election.is_sealed else name, "--yes")

    def _set_up_with_trustees(self, election, file):
        def everybody(command, paper, answer, *options):
            for name in TRUSTEES:
                home = self._trustee(election, name, command, file.with_suffix(paper), *options)
                shutil.copy(home / f"{name}{answer}", file.with_name(f"{file.stem}-{name}{answer}"))

        self.world.installation.run("election", "draft", file)
        everybody("new", ".draft.json", ".keys.json")
        self._type("election", "freeze", file, "--yes")
        everybody("accept", ".definition.json", ".accept.json", "--yes")
        self.world.installation.run("election", "collect", file)
        everybody("check", ".accepts.json", ".checked.json")

    def _trustee(self, election, name, command, *words):
        """Run a trustee's command in their own folder, and return that."""
        home = self.world.drawer / f"{election.name}-{name}"
        if command == "new":
            home.mkdir()
            made = quorate(home, "trustee", "new", *words, f"--as={name}", "--json")
            (home / "words").write_text(json.loads(made)["words"])
        else:
            quorate(home, "trustee", command, *words, "--words-from=words")
        return home

    def close(self, election):
        self._type("election", "close", election.name, "--yes")

    def extend(self, election, ends):
        self._type("election", "extend", election.name, f"--end={ends.isoformat()}")

    def open_ballots(self, election):
        words, backup = (self.world.kept(election, each) for each in ("words", "key"))
        options = [f"--words-from={words}"] * words.exists()
        if election.name in self.world.lost_keys:
            options += [f"--key={backup}", "--never-opened"]
        self._type("election", "open", election.name, "--yes", *options)

    def carry_to_trustees(self, election):
        record = self.world.kept(election, "carried")
        run = self.world.installation.run
        for name in TRUSTEES:
            record.unlink(missing_ok=True)
            run("record", "fetch", election.name, "-o", record)
            opening = self._trustee(election, name, "open", record, "--yes") / f"{name}.qopening"
            self.world.submit(lambda file=opening: run("election", "hand-in", file))

    def publish(self, election):
        self._type("election", "publish", election.name)

    def confirm(self, election):
        self._type("election", "confirm", election.name, "--yes")

    def set_clock_back(self):
        self._type("clock", "set-back", "--yes")

    def annul(self, election):
        self._type("election", "annul", election.name, "--reason=a mistake", "--yes")

    def delete(self, election):
        self._type("election", "delete", election.name, "--yes")

    def resume(self, records):
        self._type(
            "election", "resume", *(f"--record={each}" for each in records), "--no-record", "--yes"
        )

    # Corrections

    def admit(self, election, person):
        self._type("election", "admit", election.name, self._login(person), "--yes")

    def replace_code(self, occasion, person):
        words = "election", "replace-code", occasion.name, self._login(person)
        again = self._unless_rekeyed(occasion, person, self._type, *words)
        self._type(*words, repeatable=False, again=again)

    def replaces_every_code(self, _occasion):
        return False

    def _unless_rekeyed(self, occasion, person, action, *arguments):
        old = self.world.entry_in(occasion, person)
        return lambda: self.world.entry_in(occasion, person) != old or action(*arguments)

    def dispute(self, election, person):
        self._type("election", "dispute", election.name, self._login(person), "--yes")

    def withdraw_candidate(self, election, name):
        self._type("election", "withdraw-candidate", election.name, name, "--yes")

    def post_notice(self, election, text):
        self._type("election", "notice", election.name, text, "--yes")

    # Paper

    def mark(self, election, member):
        self._type("paper", "mark", election.name, self._login(member))

    def count_papers(self, election, papers, *, as_totals):
        """Enter the papers, and finish. After a kill, only the second half may be left."""
        if as_totals and not election.is_roll_call:
            totals = Counter(
                (it.choice or "spoilt", self._share(election, it.weight)) for it in papers
            )
            given = [f"--total={choice}={n}@{weight}" for (choice, weight), n in totals.items()]
        else:
            given = [self._write_sheet(election, papers)]
        words = "paper", "enter", election.name, *given, *_confirmation(election, papers)

        try:
            self._type(
                *words, again=lambda: self.count_papers(election, papers, as_totals=as_totals)
            )
        except RefusedError as refusal:
            if "`quorate paper finish` completes it" not in str(refusal):
                raise
            self._type("paper", "finish", election.name, "--yes")

    def _write_sheet(self, election, papers):
        question = election.id.removeprefix("Repeat: ") if election.meeting else QUESTION
        ending, content = self.world.notation.paper_sheet(election, question, papers, self._login)
        file = (self.world.drawer / "papers").with_suffix(ending)
        file.write_bytes(content)
        return file

    def finish_paper(self, election, papers):
        """Confirm the papers that were typed at the desk, or that there are none."""
        self._type("paper", "finish", election.name, *_confirmation(election, papers))

    # Meetings

    def create_meeting(self, meeting):
        self.plan_meeting(meeting)
        self._type("meeting", "begin", meeting.name)

    def plan_meeting(self, meeting):
        file = self.world.drawer / "meeting.toml"
        file.write_text(
            _toml(
                name=meeting.name,
                groups=meeting.groups,
                weighted=meeting.weighted,
                max_proxies=MAX_PROXIES,
                **ACCESS if self.world.club.has_electorates else {},
                **{"paper": True} if meeting.takes_paper else {},
            )
        )
        self._type("meeting", "create", file)
        self._type("meeting", "key", meeting.name)

    def check_in(self, meeting, people, *, present):
        numbers = [each.number for each in people]
        self._type("meeting", "check-in" if present else "check-out", meeting.name, *numbers)

    def give_proxy(self, meeting, member, holder):
        options = [f"--to={holder.number}", *["--guest"] * self._is_new_guest(holder)]
        self._type("meeting", "proxy", meeting.name, member.number, *options)

    def _is_new_guest(self, holder):
        return holder.group == GUESTS and not self.world.knows(holder)

    def show_link(self, meeting, guest):
        return self.world.installation.ask("meeting", "link", meeting.name, guest.name)["link"]

    def revoke_proxy(self, meeting, member):
        self._type("meeting", "revoke-proxy", meeting.name, member.number)

    def add_vote(self, vote, excluded):
        options = [f"--candidate={each}" for each in vote.choices if vote.choices != MOTION]
        options += ["--secret"] * vote.is_sealed + [
            "--count-every-ballot"
        ] * vote.counts_every_ballot
        if vote.weighted != vote.meeting.weighted:
            options.append("--weighted" if vote.weighted else "--one-vote-each")
        options += ["--roll-call"] * vote.is_roll_call
        if excluded:
            options.append(f"--exclude={excluded.number}")
        self._type(
            "meeting",
            "add",
            vote.meeting.name,
            vote.id,
            *options,
            f"--request-id={secrets.token_hex(16)}",
        )

    def open_vote(self, vote):
        self._type("meeting", "open", vote.meeting.name, vote.name)

    def enter_hands(self, vote, totals):
        flags = dict(zip(MOTION, ("--for", "--against", "--abstain"), strict=True))
        given = (
            f"{flags.get(it, f'--total={it}')}={self._share(vote, n)}" for it, n in totals.items()
        )
        self._type("meeting", "hands", vote.meeting.name, vote.name, *given, "--yes")

    def repeat_vote(self, vote):
        self._type("meeting", "repeat", vote.meeting.name, vote.name)

    def close_vote(self, vote):
        self._type("meeting", "close", vote.meeting.name, vote.name, "--yes")

    def end_meeting(self, meeting):
        self._type("meeting", "end", meeting.name, "--yes")
