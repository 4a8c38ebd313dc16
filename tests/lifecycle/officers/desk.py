"""An officer at the desk, who sends the forms that its pages offer, with their defaults.

Trustees' files, sending one mail again and fresh codes for everybody are left to the command line.
"""

import html
import re
from dataclasses import replace
from datetime import timedelta
from functools import partial

from lifecycle.bylaws import SEATS
from lifecycle.installation import RefusedError, wait_until
from lifecycle.model import ANNULMENT_REASON, LATECOMERS, MAX_PROXIES, MOTION
from lifecycle.officers.command_line import QUESTION, TELLERS, CommandLine, rule_settings, totals_of
from lifecycle.results import words_of
from support.pages.scriptless_officer import DeskPage

_REFUSALS = ("That was not done", "The import was interrupted", 'class="notice answer bad"')
"""Texts by which a page refuses, whatever its status."""
_BROWSER_INSISTS = ("/roll/begin", "/voter/reissue")
"""Forms whose box to confirm only the browser checks."""
_PREVIEW = {"repeatable": False}
"""Options of `World.submit` for a form that is not sent twice, and not killed."""


def _tick(is_ticked):
    return ["yes"] if is_ticked else []


def _access(election):
    """Return the fields that say who votes and how. The form preselects an own electorate."""
    fields = {"officers_see_voters": _tick(election.officers_see_voters)}
    if election.paper_days:
        fields |= {"paper": "yes", "paper_days": str(election.paper_days)}
    if election.has_electorate:
        return fields | {"latecomers": str(LATECOMERS)}
    return fields | {"codes": [], "audience": "public", "latecomers": ""}


def _question(election, text):
    fields = {"q0.text": text}
    if election.choices != MOTION:
        fields["q0.choices"] = "\n".join(election.choices)
    for name, value in rule_settings(election).items():
        if (name, value) != ("max_yes", SEATS):  # the form proposes that
            fields[f"q0.{name}"] = "yes" if value is True else str(value)
    return fields


def _options(election):
    """Return the query of a form's page. Only "Show all options" offers a rule."""
    return {"options": "all"} if election.rule else {}


def _has_values(form, values):
    return all(form.fields.get(name) == [value] for name, value in values.items())


class Desk(CommandLine):
    """Does each action by opening a page and sending its form. It remembers the current page."""

    @property
    def _browser(self):
        return self.world.installation.browser

    def _show(self, response):
        """Make a response the current page, and return it. Raises RefusedError."""
        if response.url.path == "/announcing":  # on a busy machine, a set takes more than a request
            address = str(response.url)
            wait_until(
                lambda: "/announcing/now" not in self._browser.get(address).text, "the job is done"
            )
            response = self._browser.get(address)
        assert response.status_code < 500, f"{response.url.path}: {response.text}"
        if response.headers["Content-Type"].startswith("text/html"):
            self._html = response.text
            self._page = DeskPage(response.text)
            self.world.messages.append(self._page.text)
            if response.is_error or any(refusal in self._html for refusal in _REFUSALS):
                raise RefusedError(f"{response.url.path}: {self._text}")
        return response

    @property
    def _text(self):
        return " ".join(self._page.text.split())

    def _open(self, path, **query):
        self._show(self._browser.get(path, params=query))

    def _forms(self, action, **hidden):
        """Return the current page's forms for an action that have a button and these values."""
        forms = [form for form in self._page.forms if form.action == action and form.buttons]
        return [form for form in forms if _has_values(form, hidden)]

    def _send(self, action, given=(), *, if_asked=(), button=(), files=None, submit=(), **hidden):  # noqa: PLR0913
        """Fill in a form of the current page, and send it.

        The mishap "refused" first sends it without the tick that confirms it.

        Args:
            action: the path that the form posts to.
            given: values for fields that the form must have.
            if_asked: values for fields that it may lack.
            button: values that are sent as they are, such as those of the pressed button.
            files: the files to upload.
            submit: further options of `World.submit`.
            hidden: the values that tell this form from others with the same action.
        """
        forms = self._forms(action, **hidden)
        if not forms:
            raise RefusedError(f"{action} is not offered: {self._text}")
        form = forms[0]
        optional = {"sure": "yes", **dict(if_asked)}
        asked = {name: value for name, value in optional.items() if name in form.offered}
        data = form.filled(asked | dict(given)) | dict(button)

        def post(fields):
            return self._show(self._browser.post(action, data=fields, files=files))

        unconfirmed = None
        if "sure" in asked and action not in _BROWSER_INSISTS:
            unconfirmed = partial(post, data | {"sure": []})
        response = self.world.submit(partial(post, data), spoiled=unconfirmed, **dict(submit))
        if response and self.world.mishap == "repeated":
            self._show(response)  # the current page may be the repetition's refusal

    def _has_mailed(self, occasions, kind="invitation"):
        for occasion in occasions:
            page = self._browser.get("/mail", params={"election": occasion.name, "kind": kind})
            if 'id="sending"' in page.text:
                return False
        return True

    def _await_mail(self, occasions, kind="invitation"):
        wait_until(lambda: self._has_mailed(occasions, kind), "the mail is sent")

    def _fields(self, person):
        return {
            "display_name": person.name,
            "email": person.email,
            "member_number": person.number,
            "group": person.group,
            "weight": self.world.notation.share(person.weight),
        }

    # Members

    def import_list(self, file, people, *, remove, replace_codes):
        upload = {"file": (file.name, file.read_bytes())}
        self._show(self._browser.post("/roll/upload", files=upload))
        self._open("/roll/columns")
        has_languages = any(person.language for person in people)
        columns = {"column-language": "Language"} if has_languages else {}
        self._send("/roll/look", columns, if_asked={"strike": _tick(remove)}, submit=_PREVIEW)
        if self._forms("/roll/look", answers="yes"):
            self._send("/roll/look", if_asked=self._identities(people), submit=_PREVIEW)
        if self._forms("/roll/begin"):
            start_over = partial(
                self.import_list, file, people, remove=remove, replace_codes=replace_codes
            )
            self._begin_import(start_over, replace_codes=replace_codes)
        if replace_codes:
            self._await_mail(self.world.club.occasions)

    def _identities(self, people):
        """Answer the preview's question who the person in each line of the list is."""
        answers = {}
        for line, person in enumerate(people, 2):  # line 1 has the headings
            is_known = self.world.knows(person)
            answers[f"line-{line}"] = f"is:{self._login(person)}" if is_known else "new"
        return answers

    def _begin_import(self, start_over, *, replace_codes):
        """Confirm the preview, and wait for the import. After a kill, call `start_over`."""
        was_killed = False

        def again():
            nonlocal was_killed
            was_killed = True
            start_over()

        def is_done():
            return was_killed or self._browser.get("/roll/progress/now").json()["over"]

        keeps_codes = _tick(not self._replaces(replace_codes))
        answers = {"absent": "keep", "new-people": "yes", "keep-codes": keeps_codes}
        answers["shares_word"] = ""  # only the step `set_conventions` sets the word
        self._send(
            "/roll/begin",
            if_asked=answers,
            submit={"is_done": is_done, "again": again},
        )
        if not was_killed:
            self._open("/roll/progress")

    def add(self, person, *, is_namesake, is_doubtful=False):
        if is_doubtful and not is_namesake:  # whether the desk asks depends on what is under way
            super().add(person, is_namesake=False, is_doubtful=True)
            return
        self._open("/voter/new")
        if is_namesake:
            with self.world.refusal():
                self._send("/voter/save", self._fields(person))
        self._send("/voter/save", self._fields(person), if_asked={"namesake": "yes"})

    def edit(self, person, edited, *, replace_code):
        replaces = self._replaces(replace_code)
        self._open("/voter", name=self._login(person))
        keeps_codes = {"keep-codes": _tick(not replaces)}
        self._send("/voter/save", self._fields(edited), if_asked=keeps_codes)
        if replaces and person.loses_address(edited):
            self._await_mail(self.world.club.occasions)

    def remove(self, person):
        self._open("/voter", name=self._login(person))
        self._send("/voter/strike")

    def new_code(self, person):
        self._open("/voter", name=self._login(person))
        again = self._unless_recoded(person, self.new_code, person)
        self._send("/voter/reissue", submit={"again": again})
        self._await_mail(self.world.club.occasions)

    def erase(self, person):
        self._open("/voter/erase", name=self._login(person))
        self._send("/voter/erase")

    # Mail

    def mail(self, occasion, kind):
        self._open("/mail", election=occasion.name, kind=kind)
        if self._forms("/mail/write"):
            is_done = partial(self._has_mailed, [occasion], kind)
            self._send("/mail/write", button={"do": "send"}, submit={"is_done": is_done})
        if 'id="sending"' in self._html or self.world.mishap:
            self._await_mail([occasion], kind)

    def print_letters(self, occasion, kind="invitation"):
        self._open("/letters", election=occasion.name, kind=kind)
        self._send("/letters")
        links = self._page.links.values()
        [table_path] = [link for link in links if link.startswith("/letters/table")]
        pages_path = table_path.replace("/table", "/print")
        return [self._browser.get(table_path).text, self._browser.get(pages_path).text]

    # Elections

    def announce(self, election):
        is_committee = election.is_named or election.is_roll_call or election.closes_when_all_voted
        if election.kind == "trustees" or is_committee or election.leaves_ties:
            super().announce(election)
            return
        self._write_draft(election)
        self._open_draft(election)

    def _write_draft(self, election):
        template = "motion" if election.choices == MOTION else "person"
        self._open("/draft/new", template=template, **_options(election))
        given = _question(election, QUESTION) | {
            "title": election.name,
            "name": election.name,
            "ends": f"{election.ends:%Y-%m-%dT%H:%M}",
            "sealed": "officer" if election.is_sealed else "no",
            "weighted": _tick(election.weighted),
            "q0.weighted": "" if election.weighted else "no",
            **_access(election),
        }
        if election.is_sealed and election.rule and election.rule.has_write_ins:
            given["held_complaints"] = "0"  # the model confirms without the usual 24 hours
        self._send("/draft/write", given, button={"do": "save", "groups": election.groups})

    def call_for_nominations(self, election, *, by_hand):
        self._write_draft(replace(election, choices=(by_hand,)))
        self._open_nominations(election)
        deadline = f"{self.world.now + timedelta(days=2):%Y-%m-%dT%H:%M}"
        self._send("/nominations/call", {"deadline": deadline, "questions": "/q1"})

    def _open_nominations(self, election, nominee=""):
        self._open("/nominations", kind="draft", name=election.name)
        if nominee:
            self._show(self._browser.get(self._page.links[nominee]))

    def accept_non_member(self, election, nominee):
        self._open_nominations(election, nominee)
        [*_, form] = self._forms("/nominations/match")  # the others are suggestions
        self._page.forms[:] = [form]
        self._send("/nominations/match", {"person": nominee, "non_member": "yes"})
        self._open_nominations(election, nominee)
        self._send("/nominations/answer", button={"answer": "yes"})

    def refuse_nominee(self, election, nominee):
        self._open_nominations(election, nominee)
        self._send("/nominations/refuse", {"reason": "Not eligible."})

    def put_on_ballot(self, election):
        self._open_nominations(election)
        self._send("/nominations/fill")

    def announce_draft(self, election):
        self._open("/draft", name=election.name)
        self._open_draft(election)

    def hold_again(self, first, repeat):
        self._open("/election", name=first.name)
        self._send("/restored/again", name=first.name)
        self._open_draft(repeat)

    def set_clock_back(self):
        self._open("/clock")
        self._send("/clock")

    def settle_restore(self):
        self._open("/restored")
        self._send("/restored/done")

    def _open_draft(self, election):
        """Announce the draft on the current page. A secret ballot first needs its key backed up."""
        if not election.is_sealed:
            self._send("/draft/announce")
            return
        forms = self._forms("/secret/backup")
        self._send("/secret/backup")
        [words] = forms[0].fields["suggested"]
        [file] = forms[0].fields["file"]
        self.world.kept_file(election, "words").write_text(words)
        self._open("/secret", file=file)
        self._send("/secret/announce", {"passphrase": words})

    def _manage(self, election, action, **given):
        self._open("/election", name=election.name)
        self._send(f"/election/{action}", given)

    def hold_runoff(self, first, runoff):
        names = {"runoff_name": runoff.name, "runoff_title": runoff.name}
        self._manage(first, "runoff", runoff_ends=f"{runoff.ends:%Y-%m-%dT%H:%M}", **names)

    def fill_seat(self, first, winner, new_vote):
        self._open("/election", name=first.name)
        if winner not in self._page.links:
            raise RefusedError(f"the seat of {winner} is not offered: {self._text}")
        self._show(self._browser.get(self._page.links[winner]))
        self._send("/election/seat", if_asked={"ends": f"{new_vote.ends:%Y-%m-%dT%H:%M}"})

    def close(self, election):
        self._open("/election", name=election.name)
        # The question about uninvited members is answered at once, so that a mishap meets the end.
        self._send("/election/close", button={"anyway": "yes"})

    def extend(self, election, ends):
        self._open("/election", name=election.name)
        tell = {"tell": _tick(election.has_electorate)}
        self._send("/election/extend", {"ends": f"{ends:%Y-%m-%dT%H:%M}"}, if_asked=tell)
        if election.has_electorate:
            self._await_mail([election], "extension")

    def reopen(self, election, ends):
        self._manage(election, "reopen", ends=f"{ends:%Y-%m-%dT%H:%M}")
        self._await_mail([election], "restore")

    def open_ballots(self, election):
        words = self.world.passphrase_file(election)
        backup = self.world.kept_file(election, "key")
        typed = {"passphrase": words.read_text() if words.exists() else ""}
        self._open("/election", name=election.name)
        is_key_lost = election.name in self.world.lost_keys
        # If all ballots are withheld, it is counted without the key.
        if is_key_lost and self.world.sealed_stage(election) != "COUNTED":
            self._send("/secret/restore", if_asked=typed, files={"backup": backup.read_bytes()})
        self._send("/secret/open", if_asked=typed)

    def publish(self, election):
        self._manage(election, "publish")

    def review_write_ins(self, election, names):
        self._open("/election/write-ins", name=election.name)
        given = {}
        for field, label in re.findall(r'<label for="(w0\.\d+)">(.*?)<span', self._html, re.DOTALL):
            name = names[words_of(label)]
            if name is None:
                given[field] = "invalid"
            elif name in election.choices:
                given[field] = f"choice-{election.choices.index(name)}"
            else:
                given |= {field: "new", f"{field}.name": name}
        self._send("/election/write-ins", given, button={"do": "preview"}, submit=_PREVIEW)
        self._send("/election/write-ins", button={"do": "sign"})

    def confirm(self, election):
        self._manage(election, "confirm")

    def annul(self, election):
        self._manage(election, "annul", reason=ANNULMENT_REASON)

    def delete(self, election):
        self._manage(election, "delete")

    def resume(self, records, reopened):
        """`reopened` has elections with their members' copies, which need the key."""
        files = {
            f"record-{index}": (record.name, record.read_bytes())
            for index, record in enumerate(records)
        }
        typed = {}
        on_hold = self.world.installation.client.list_held_elections()
        for election, record in reopened:
            number = on_hold.index(election.name) + 1
            words = self.world.passphrase_file(election)
            files[f"record-of-{number}"] = record.name, record.read_bytes()
            files[f"key-{number}"] = "key", self.world.kept_file(election, "key").read_bytes()
            typed[f"passphrase-{number}"] = words.read_text() if words.exists() else ""
        self._open("/restored")
        self._send("/restored", {"no_record": "yes"}, if_asked=typed, files=files)

    # Corrections

    def _correct(self, election, person, action, **options):
        self._open("/election/member", name=election.name, member=self._login(person))
        self._send(f"/election/{action}", **options)
        self._await_mail(self.world.club.occasions)

    def admit(self, election, person):
        self._correct(election, person, "admit")

    def replace_code(self, occasion, person):
        if occasion is self.world.club.meeting:
            super().replace_code(occasion, person)
            return
        again = self._unless_rekeyed(occasion, person, self.replace_code, occasion, person)
        self._correct(occasion, person, "replace", submit={"again": again})

    def replaces_every_code(self, occasion):
        return occasion is not self.world.club.meeting

    def dispute(self, election, person):
        self._correct(election, person, "dispute")

    def withdraw_candidate(self, election, name):
        self._manage(election, "withdraw", candidate=f"0.{election.choices.index(name)}")

    def post_notice(self, election, text):
        self._manage(election, "notice", notice=text)

    def attach_document(self, name, file):
        self._open("/documents", name=name)
        upload = {"document": (file.name, file.read_bytes())}
        is_whole = bool(self._forms("/documents/attach", name=name))
        self._send("/documents/attach", {} if is_whole else {"place": name}, files=upload)

    def withdraw_document(self, name, _file_name, digest):
        self._open("/documents", name=name)
        self._send("/documents/withdraw", sha256=digest)

    def add_remark(self, election, text):
        self._manage(election, "remark", remark=text)

    # Paper

    def mark(self, election, member):
        if election.meeting:  # the chair's page offers those who had a paper before
            self._open("/meeting", name=election.meeting.name)
            offer = {"name": election.name, "member": self._login(member)}
            if self._forms("/paper/mark", **offer):
                self._send("/paper/mark", button={"then": "meeting"}, **offer)
                return
        self._open("/paper", name=election.name, q=member.name)
        self._send("/paper/mark", button={"member": self._login(member)})

    def count_papers(self, election, papers, *, as_totals):
        self.type_papers(election, papers, as_totals=as_totals)
        self.finish_paper(election, papers)

    def type_papers(self, election, papers, *, as_totals):
        if as_totals and election.takes_totals:
            self._type_totals(election, papers)
        else:
            for paper in papers:
                self._type_paper(election, paper)

    def _type_totals(self, election, papers):
        """Send one form of totals for each weight."""
        fields = {choice: f"total{index}" for index, choice in enumerate(election.choices)}
        for weight in sorted({paper.weight for paper in papers}):
            totals = totals_of(election, [paper for paper in papers if paper.weight == weight])
            self._open("/paper/count", name=election.name, totals="yes")
            given = {fields.get(name, name): str(total) for name, total in totals.items()}
            self._send("/paper/totals", given, if_asked={"share": self._share(election, weight)})

    def _type_paper(self, election, paper):
        """Enter one paper: a choice is its number from 1, and "/" is a spoilt paper."""
        if paper.choice is None:
            key = "/"
        elif election.rule:
            key = election.rule.typed(election.choices, paper.choice)
        else:
            key = str(election.choices.index(paper.choice) + 1)
        answer = {"answer0": key}
        self._open("/paper/count", name=election.name)
        asked = {
            "share": self._share(election, paper.weight),
            "member": str(self._number_on_paper(election, paper.member)),
        }
        if 'id="typing"' in self._html:
            self._send("/paper/add", answer, if_asked=asked)
        else:  # the page has a button for each answer
            self._send("/paper/add", button=answer | asked)

    def finish_paper(self, election, papers):
        asked = {
            "teller1": TELLERS[0],
            "teller2": TELLERS[1],
            "missing": _tick(len(papers) < len(election.marks)),
            "compared": _tick(election.is_restored),
        }
        self._open("/paper/summary", name=election.name)
        self._send("/paper/finish", if_asked=asked)

    # Meetings

    def create_meeting(self, meeting):
        given = {
            "title": meeting.name,
            "proxies": "yes",
            "max_proxies": str(MAX_PROXIES),
            "paper": _tick(meeting.takes_paper),
        }
        weighting = {"weighted": "yes" if meeting.weighted else "no"}
        access = {"groups": meeting.groups}
        if not self.world.club.has_electorates:
            access |= {"codes": [], "audience": []}
        self._open("/meeting/settings")
        self._send("/meeting/settings", given, if_asked=weighting, button=access)
        self._send("/meeting/begin")
        self._open("/meeting/secret", name=meeting.name)
        self._send("/meeting/secret")

    def move_meeting(self, meeting, starts):
        self._open("/meeting/settings", name=meeting.name)
        self._send("/meeting/settings", {"starts": starts})

    def _number_on_paper(self, election, member):
        """Return a member's number in a roll call. Only a meeting keeps the roll's numbers."""
        listed = self.world.entry(member)
        if election.meeting or not election.is_roll_call:
            return listed["number"]
        client = self.world.installation.client
        electorate = client.get_election(election.name).electorate
        [entry] = client.list_entries(electorate, names=[listed["login_id"]])
        return entry.number

    def check_in(self, meeting, people, *, present):
        self._open("/meeting/door", name=meeting.name)
        for person in people:
            number = self.world.entry(person)["number"]
            self._send("/meeting/check", button={"arrives" if present else "leaves": number})

    def give_proxy(self, meeting, member, holder):
        self._open("/meeting/proxies", name=meeting.name)
        given = {"member": member.number, "holder": holder.number}
        self._send("/meeting/proxy", given, if_asked={"guest": _tick(self._is_new_guest(holder))})

    def accept_request(self, meeting, member, holder):
        self._open("/meeting/proxies", name=meeting.name)
        number = self.world.entry(member)["number"]
        request_ids = re.findall(rf'name="accept" value="({number}-\d+)"', self._html)
        holders = dict.fromkeys(request_ids, holder.number)
        self._send("/meeting/requests", button={"accept": request_ids} | holders)

    def show_link(self, meeting, guest):
        self._open("/meeting/door", name=meeting.name, q=guest.name)
        number = self.world.entry(guest)["number"]
        self._send("/meeting/code", button={"member": number}, submit=_PREVIEW)
        return html.unescape(re.search(r"https://[^<\s]+code=[^<\s]+", self._html)[0])

    def revoke_proxy(self, meeting, member):
        self._open("/meeting/proxies", name=meeting.name)
        self._send("/meeting/proxy/revoke", button={"member": self.world.entry(member)["number"]})

    def add_vote(self, vote, excluded):
        kind = "motion" if vote.choices == MOTION else "election"
        self._open("/meeting/vote", name=vote.meeting.name, kind=kind, **_options(vote))
        given = _question(vote, vote.id) | {
            "secret": _tick(vote.is_sealed),
            "roll_call": _tick(vote.is_roll_call),
            "excluded": excluded.number if excluded else "",
        }
        asked = {}
        is_asked = (
            not vote.meeting.weighted and "weighted" not in self._forms("/meeting/vote")[0].fields
        )
        if is_asked or vote.weighted != vote.meeting.weighted:
            asked["weighted"] = "yes" if vote.weighted else "no"
        self._send("/meeting/vote", given, if_asked=asked, button={"do": "save"})

    def reword_vote(self, vote, *, same_meaning):
        self._open("/meeting/vote", name=vote.meeting.name, vote=vote.name)
        given = {"q0.text": vote.id, "meaning": "same" if same_meaning else "new"}
        self._send("/meeting/vote", given, button={"do": "save"})

    def write_amended_wording(self, motion):
        self._open("/meeting/vote", name=motion.meeting.name, vote=motion.name)
        given = {"q0.text": motion.id}
        self._send("/meeting/vote", given, if_asked={"meaning": "new"}, button={"do": "save"})

    def open_vote(self, vote):
        self._open("/meeting", name=vote.meeting.name)
        self._send("/meeting/open", vote=vote.name)
        self._open_anyway()

    def _open_anyway(self):
        """Answer the question that the desk asks if a member's proxy would not count."""
        if any("accepted" in form.fields for form in self._forms("/meeting/open")):
            self._send("/meeting/open")

    def enter_hands(self, vote, totals):
        measure = "weights" if vote.weighted else "heads"
        given = {
            f"{measure}{index}": self._share(vote, total)
            for index, total in enumerate(totals.values())
        }
        self._open("/meeting/hands", name=vote.meeting.name, vote=vote.name)
        self._send("/meeting/hands", given, submit=_PREVIEW)
        [checked] = [fields for _, _, fields in self._page.buttons if "checked" in fields]
        self._send("/meeting/hands", button=checked)

    def repeat_vote(self, vote):
        self._open("/meeting", name=vote.meeting.name)
        self._send("/meeting/repeat", vote=vote.name)
        self._open_anyway()

    def close_vote(self, vote):
        self._open("/meeting", name=vote.meeting.name)
        if vote.stage == "open":
            self._send("/meeting/close")
        if self._forms("/meeting/close"):  # a warning about missing or withheld ballots
            self._send("/meeting/close")

    def end_meeting(self, meeting):
        self._open("/meeting", name=meeting.name)
        self._send("/meeting/end")
