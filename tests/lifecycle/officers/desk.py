"""An officer at the desk, who sends the forms that its pages offer, with their defaults.

Trustees' files, sending one mail again and fresh codes for everybody are left to the command line.
"""

import html
import re
from collections import Counter
from functools import partial

from lifecycle.installation import RefusedError, until
from lifecycle.model import LATECOMERS, MAX_PROXIES, MOTION
from lifecycle.officers.command_line import QUESTION, TELLERS, CommandLine
from support.pages.scriptless_officer import DeskPage

_REFUSALS = ("That was not done", "The import was interrupted", 'class="notice answer bad"')
_BROWSER_INSISTS = ("/roll/begin", "/voter/reissue")
"""Forms whose box to confirm only the browser checks."""
_PREVIEW = {"repeatable": False}


def _tick(is_ticked):
    return ["yes"] if is_ticked else []


def _access(election):
    """The form preselects codes for this election, and members only."""
    chosen = {"officers_see_voters": _tick(election.officers_see_voters)}
    if election.paper_days:
        chosen |= {"paper": "yes", "paper_days": str(election.paper_days)}
    if election.has_electorate:
        return chosen | {"latecomers": str(LATECOMERS)}
    return chosen | {"codes": [], "audience": "public", "latecomers": ""}


def _question(election, text):
    names = {} if election.choices == MOTION else {"q0.choices": "\n".join(election.choices)}
    return {"q0.text": text, **names}


class Desk(CommandLine):
    @property
    def _browser(self):
        return self.world.installation.browser

    def _show(self, response):
        assert response.status_code < 500, f"{response.url.path}: {response.text}"
        if response.headers["Content-Type"].startswith("text/html"):
            self._html, self._page = response.text, DeskPage(response.text)
            self.world.shown.append(self._page.text)
            if response.is_error or any(each in self._html for each in _REFUSALS):
                raise RefusedError(f"{response.url.path}: {self._text}")
        return response

    @property
    def _text(self):
        return " ".join(self._page.text.split())

    def _open(self, path, **query):
        self._show(self._browser.get(path, params=query))

    def _forms(self, action, **hidden):
        forms = (each for each in self._page.forms if each.action == action and each.buttons)
        return [it for it in forms if all(it.fields.get(k) == [v] for k, v in hidden.items())]

    def _send(self, action, given=(), *, if_asked=(), button=(), files=None, then=(), **hidden):  # noqa: PLR0913
        """Fill in a form and send it. Its mishap is that the box to confirm is not ticked.

        `then` has further options of `World.submit`.
        """
        if not (forms := self._forms(action, **hidden)):
            raise RefusedError(f"{action} is not offered: {self._text}")
        optional = {"sure": "yes", **dict(if_asked)}
        asked = {name: value for name, value in optional.items() if name in forms[0].offered}
        data = forms[0].filled(asked | dict(given)) | dict(button)

        def post(fields):
            return self._browser.post(action, data=fields, files=files)

        def unconfirmed():
            self._show(post(data | {"sure": []}))

        response = self.world.submit(
            lambda: self._show(post(data)),
            spoiled=unconfirmed if "sure" in asked and action not in _BROWSER_INSISTS else None,
            **dict(then),
        )
        if response and self.world.mishap == "repeated":
            self._show(response)

    def _has_mailed(self, occasions, kind="invitation"):
        queries = ({"election": each.name, "kind": kind} for each in occasions)
        return all(
            'id="sending"' not in self._browser.get("/mail", params=it).text for it in queries
        )

    def _await_mail(self, occasions, kind="invitation"):
        until(lambda: self._has_mailed(occasions, kind), "the mail is sent")

    def _fields(self, person):
        fields = ("display_name", "email", "member_number", "group", "weight")
        values = (*person.line[:4], self.world.notation.share(person.weight))
        return dict(zip(fields, values, strict=True))

    # Members

    def import_list(self, file, people, *, remove, replace_codes):
        self._show(
            self._browser.post("/roll/upload", files={"file": (file.name, file.read_bytes())})
        )
        self._open("/roll/columns")
        column = {"column-language": "Language"} if any(it.language for it in people) else {}
        self._send("/roll/look", column, if_asked={"strike": _tick(remove)}, then=_PREVIEW)
        if self._forms("/roll/look", answers="yes"):
            answers = {
                f"line-{line}": f"is:{self._login(each)}" if self.world.knows(each) else "new"
                for line, each in enumerate(people, 2)
            }
            self._send("/roll/look", if_asked=answers, then=_PREVIEW)
        if self._forms("/roll/begin"):
            was_killed = []

            def again():
                was_killed.append(True)
                self.import_list(file, people, remove=remove, replace_codes=replace_codes)

            def is_done():
                return was_killed or self._browser.get("/roll/progress/now").json()["over"]

            self._send(
                "/roll/begin",
                if_asked={
                    "absent": "keep",
                    "new-people": "yes",
                    "replace-code": _tick(replace_codes),
                },
                then={"is_done": is_done, "again": again},
            )
            if not was_killed:
                self._open("/roll/progress")
        self._await_mail(self.world.club.occasions * replace_codes)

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
        is_moved = person.email not in {"", edited.email}
        replace_code |= is_moved and self.world.club.has_electorates  # as the command does unasked
        self._open("/voter", name=self._login(person))
        self._send(
            "/voter/save", self._fields(edited), if_asked={"replace-code": _tick(replace_code)}
        )
        self._await_mail(self.world.club.occasions * replace_code)

    def remove(self, person):
        self._open("/voter", name=self._login(person))
        self._send("/voter/strike")

    def new_code(self, person):
        self._open("/voter", name=self._login(person))
        again = self._unless_recoded(person, self.new_code, person)
        self._send("/voter/reissue", then={"again": again})
        self._await_mail(self.world.club.occasions)

    def erase(self, person):
        self._open("/voter/erase", name=self._login(person))
        self._send("/voter/erase")

    # Mail

    def mail(self, occasion, kind):
        self._open("/mail", election=occasion.name, kind=kind)
        if self._forms("/mail/write"):
            is_done = partial(self._has_mailed, [occasion], kind)
            self._send("/mail/write", button={"do": "send"}, then={"is_done": is_done})
        if 'id="sending"' in self._html or self.world.mishap:
            self._await_mail([occasion], kind)

    def print_letters(self, occasion):
        self._open("/letters", election=occasion.name)
        self._send("/letters")
        [table] = [each for each in self._page.links.values() if each.startswith("/letters/table")]
        return [self._browser.get(it).text for it in (table, table.replace("/table", "/print"))]

    # Elections

    def announce(self, election):
        if election.kind == "trustees":
            super().announce(election)
            return
        self._open("/draft/new", template="motion" if election.choices == MOTION else "person")
        given = _question(election, QUESTION) | {
            "title": election.name,
            "name": election.name,
            "ends": f"{election.ends:%Y-%m-%dT%H:%M}",
            "sealed": "officer" if election.is_sealed else "no",
            "weighted": _tick(election.weighted),
            "q0.weighted": "" if election.weighted else "no",
            **_access(election),
        }
        rare = self._rare_weights(election)
        self._send(
            "/draft/write", given, if_asked=rare, button={"do": "save", "groups": election.groups}
        )
        self._open_draft(election)

    def hold_again(self, first, repeat):
        self._open("/restored")
        self._send("/restored/again", name=first.name)
        self._open_draft(repeat)

    def set_clock_back(self):
        self._open("/clock")
        self._send("/clock")

    def settle_restore(self):
        self._open("/restored")
        self._send("/restored/done")

    def _open_draft(self, election):
        if not election.is_sealed:
            self._send("/draft/announce")
            return
        forms = self._forms("/secret/backup")
        self._send("/secret/backup")
        [words], [file] = forms[0].fields["suggested"], forms[0].fields["file"]
        self.world.kept(election, "words").write_text(words)
        self._open("/secret", file=file)
        self._send("/secret/announce", {"passphrase": words})

    def _rare_weights(self, election):
        chosen = {"small": "accept" if election.counts_every_ballot else "withhold"}
        return chosen if election.is_sealed and election.weighted else {}

    def _manage(self, election, action, **given):
        self._open("/election", name=election.name)
        self._send(f"/election/{action}", given)

    def close(self, election):
        self._manage(election, "close")

    def extend(self, election, ends):
        self._open("/election", name=election.name)
        tell = {"tell": _tick(election.has_electorate)}
        self._send("/election/extend", {"ends": f"{ends:%Y-%m-%dT%H:%M}"}, if_asked=tell)
        self._await_mail([election] * election.has_electorate, "extension")

    def open_ballots(self, election):
        words, backup = (self.world.kept(election, each) for each in ("words", "key"))
        typed = {"passphrase": words.read_text() if words.exists() else ""}
        self._open("/election", name=election.name)
        needs_key = self.world.sealed_stage(election) != "COUNTED"  # all ballots may be withheld
        if needs_key and election.name in self.world.lost_keys:
            self._send("/secret/restore", if_asked=typed, files={"backup": backup.read_bytes()})
        self._send("/secret/open", if_asked=typed)

    def publish(self, election):
        self._manage(election, "publish")

    def confirm(self, election):
        self._manage(election, "confirm")

    def annul(self, election):
        self._manage(election, "annul", reason="a mistake")

    def delete(self, election):
        self._manage(election, "delete")

    def resume(self, records):
        files = {f"record-{at}": (it.name, it.read_bytes()) for at, it in enumerate(records)}
        self._open("/restored")
        self._send("/restored", {"no_record": "yes"}, files=files)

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
        self._correct(occasion, person, "replace", then={"again": again})

    def replaces_every_code(self, occasion):
        return occasion is not self.world.club.meeting

    def dispute(self, election, person):
        self._correct(election, person, "dispute")

    def withdraw_candidate(self, election, name):
        self._manage(election, "withdraw", candidate=f"0.{election.choices.index(name)}")

    def post_notice(self, election, text):
        self._manage(election, "notice", notice=text)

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
        if as_totals and not election.is_roll_call:
            fields = {it: f"total{at}" for at, it in enumerate(election.choices)} | {None: "spoilt"}
            for weight in sorted({each.weight for each in papers}):
                totals = Counter(fields[it.choice] for it in papers if it.weight == weight)
                self._open("/paper/count", name=election.name, totals="yes")
                given = {name: str(total) for name, total in totals.items()}
                self._send(
                    "/paper/totals", given, if_asked={"share": self._share(election, weight)}
                )
            return
        keys = {it: str(at) for at, it in enumerate(election.choices, 1)} | {None: "/"}
        for each in papers:
            self._open("/paper/count", name=election.name)
            asked = {"share": self._share(election, each.weight)}
            asked["member"] = str(self.world.entry(each.member)["number"])
            answer = {"answer0": keys[each.choice]}
            if 'id="typing"' in self._html:
                self._send("/paper/add", answer, if_asked=asked)
            else:
                self._send("/paper/add", button=answer | asked)

    def finish_paper(self, election, papers):
        asked = dict(zip(("teller1", "teller2"), TELLERS, strict=True))
        asked["missing"] = _tick(len(papers) < len(election.marks))
        asked["compared"] = _tick(election.is_restored)
        self._open("/paper/summary", name=election.name)
        self._send("/paper/finish", if_asked=asked)

    # Meetings

    def create_meeting(self, meeting):
        given = {"title": meeting.name, "max_proxies": str(MAX_PROXIES)}
        given["paper"] = _tick(meeting.takes_paper)
        rule = {"weighted": "yes" if meeting.weighted else "no"}
        older = {} if self.world.club.has_electorates else {"codes": [], "audience": []}
        self._open("/meeting/settings")
        self._send(
            "/meeting/settings", given, if_asked=rule, button={"groups": meeting.groups} | older
        )
        self._send("/meeting/begin")
        self._open("/meeting/secret", name=meeting.name)
        self._send("/meeting/secret")

    def check_in(self, meeting, people, *, present):
        self._open("/meeting/door", name=meeting.name)
        for each in people:
            number = self.world.entry(each)["number"]
            self._send("/meeting/check", button={"arrives" if present else "leaves": number})

    def give_proxy(self, meeting, member, holder):
        self._open("/meeting/proxies", name=meeting.name)
        given = {"member": member.number, "holder": holder.number}
        self._send("/meeting/proxy", given, if_asked={"guest": _tick(self._is_new_guest(holder))})

    def accept_request(self, meeting, member, holder):
        self._open("/meeting/requests", name=meeting.name)
        rows = re.findall(rf'value="({self.world.entry(member)["number"]}-\d+)"', self._html)
        self._send("/meeting/requests", {"accept": rows} | dict.fromkeys(rows, holder.number))

    def show_link(self, meeting, guest):
        self._open("/meeting/door", name=meeting.name, q=guest.name)
        number = self.world.entry(guest)["number"]
        self._send("/meeting/code", button={"member": number}, then=_PREVIEW)
        return html.unescape(re.search(r"https://[^<\s]+code=[^<\s]+", self._html)[0])

    def revoke_proxy(self, meeting, member):
        self._open("/meeting/proxies", name=meeting.name)
        self._send("/meeting/proxy/revoke", button={"member": self.world.entry(member)["number"]})

    def add_vote(self, vote, excluded):
        kind = "motion" if vote.choices == MOTION else "election"
        self._open("/meeting/vote", name=vote.meeting.name, kind=kind)
        given = _question(vote, vote.id) | {
            "secret": _tick(vote.is_sealed),
            "roll_call": _tick(vote.is_roll_call),
            "excluded": excluded.number if excluded else "",
        }
        asked = self._rare_weights(vote)
        is_asked = (
            not vote.meeting.weighted and "weighted" not in self._forms("/meeting/vote")[0].fields
        )
        if is_asked or vote.weighted != vote.meeting.weighted:
            asked["weighted"] = "yes" if vote.weighted else "no"
        self._send("/meeting/vote", given, if_asked=asked, button={"do": "save"})

    def open_vote(self, vote):
        self._open("/meeting", name=vote.meeting.name)
        self._send("/meeting/open", vote=vote.name)

    def enter_hands(self, vote, totals):
        measure = "weights" if vote.weighted else "heads"
        given = {f"{measure}{at}": self._share(vote, n) for at, n in enumerate(totals.values())}
        self._open("/meeting/hands", name=vote.meeting.name, vote=vote.name)
        self._send("/meeting/hands", given, then=_PREVIEW)
        [checked] = [own for _, _, own in self._page.buttons if "checked" in own]
        self._send("/meeting/hands", button=checked)

    def repeat_vote(self, vote):
        self._open("/meeting", name=vote.meeting.name)
        self._send("/meeting/repeat", vote=vote.name)

    def close_vote(self, vote):
        self._open("/meeting", name=vote.meeting.name)
        if vote.stage == "open":
            self._send("/meeting/close")
        if self._forms("/meeting/close"):  # a warning about withheld ballots
            self._send("/meeting/close")

    def end_meeting(self, meeting):
        self._open("/meeting", name=meeting.name)
        self._send("/meeting/end")
