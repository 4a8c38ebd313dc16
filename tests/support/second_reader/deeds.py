"""The log of actions: a method for each kind."""

from typing import Any

from support.second_reader import electorate, meeting, paper
from support.second_reader.ballots import Ballots
from support.second_reader.basis import (
    b64,
    fits,
    jcs,
    must,
    nth,
    parse,
    raw,
    reached,
    sha,
    signed,
    tag,
    u,
)
from support.second_reader.results import check_readable
from support.second_reader.rules import candidates
from support.second_reader.shapes import ACTS, BY_NODE, CALLS, CLUSTERS, ROW
from support.second_reader.write_ins import check_listed_names


class Deeds(Ballots):
    """Goes on with what was done."""

    def actions(self) -> None:
        ids = set[str]()
        self.ends, self.closed, self.state = self.d["ends"], False, set[str]()
        self.losses: list[dict[str, Any]] = []
        self.outcome_row: Any = None
        self.go_ons: list[dict[str, Any]] = []
        self.differs: list[str] = []
        self.questions = {question["id"]: question for question in self.d["questions"]}
        self.withdrawn: dict[str, list[int]] = {name: [] for name in self.questions}
        self.decided: set[str] = set()  # by a casting vote
        self.reviews: dict[str, Any] = {}  # of write-ins, by question id
        self.reviewed_at = 0  # stays 0 before version 6
        self.notices, self.disputed = 0, set[int]()
        self.marks: list[int] = []
        self.days = self.d["opening_days"]
        self.complete = 0  # the last step that is known to be complete
        outcome = self.files.get("outcome.json")
        opened = outcome is not None and any(name.startswith("layer") for name in self.files)
        counted = len(self.rows) if not opened else parse(outcome)["actions"]["count"]
        for place, row in enumerate(self.rows):
            self.is_counted = place >= counted
            self.complete = self.n if self.is_counted else self.complete
            fits(row, ROW, "row")
            must(len(raw(row["by"])) in (0, 16) and len(raw(row["id"])) in (0, 16), "by, id")
            must(not row["id"] or row["id"] not in ids, "an id twice")
            ids.add(row["id"])
            if "officer" in row:
                must(row["id"] and 0 < len(row["officer"].encode()) <= 256, "the officer's name")
            what = jcs({name: row[name] for name in row.keys() - {"at", "by", "signature"}})
            self.act_message = tag("act") + self.cluster + sha(what)
            if row["signature"]:
                must(row["id"], "a signed act without an id")
                self.officer(row["by"], self.act_message, row["signature"])
            elif row["by"]:
                must(row["id"] and row["what"] in CALLS, "an officer's act that she did not sign")
                self.used.update({row["by"]} & set(self.officers))
            about = row["object"].get("id" if row["what"] in ("freeze", "thaw") else "election")
            if about == (self.d["election"] if row["what"] in ("freeze", "thaw") else b64(self.e)):
                fits(row["object"], ACTS[row["what"]], row["what"])
                ours = not (row["by"] or row["id"] or row["signature"])
                must(ours if row["what"] in CLUSTERS else row["signature"], "whose row it is")
                getattr(self, f"on_{row['what'].replace('-', '_')}")(row, row["object"])
                if "step" in row["object"]:
                    self.complete = max(self.complete, self.steps.index(raw(row["object"]["step"])))
        if "codes" in self.d:
            electorate.check_log(self.d, self.e, self.rows, self.files)
            paper.keys_of(self.rows)
        if "meeting" in self.d:
            must("announce" in self.state, "a meeting's vote without its announcement")
            meeting.check_log(self.d, self.rows[: self.rows.index(self.announced)])
        self.check_helpers()
        self.check_losses()

    def on_freeze(self, _: Any, said: Any) -> None:
        must(said["roll"] == self.d.get("roll") and "freeze" not in self.state, "a freeze")
        self.state.add("freeze")

    def on_thaw(self, _: Any, __: Any) -> None:
        must("announce" not in self.state, "a thaw")
        self.state.discard("freeze")

    def on_announce(self, row: Any, _: Any) -> None:
        is_frozen = "freeze" in self.state or self.d.keys() & {"codes", "meeting"}
        must(is_frozen and "announce" not in self.state, "an announcement")
        self.state.add("announce")
        self.announced = row

    def on_extend(self, row: Any, said: Any) -> None:
        must(said["ends"] > self.ends and self.is_voting(row), "an extension")
        self.ends = said["ends"]

    def on_notice(self, row: Any, said: Any) -> None:
        self.notices += 1
        must("codes" in self.d and self.is_voting(row) and self.final is None, "a notice")
        must(self.notices <= 20 and 0 < len(said["text"].encode()) <= 500, "too much of notices")

    def on_disputed(self, _: Any, said: Any) -> None:
        number = said["number"]
        must("codes" in self.d and self.final is None and number not in self.disputed, "a dispute")
        has_ballot = self.board is None or any(row["number"] == number for row in self.ballots)
        must(has_ballot or number in self.marks, "a dispute without a ballot")
        self.disputed.add(number)

    def on_withdraw_candidate(self, row: Any, said: Any) -> None:
        must("announce" in self.state and self.is_voting(row), "a withdrawal")
        question = self.questions[said["question"]]
        gone = self.withdrawn[said["question"]]
        must(said["withdrawn"] in candidates(question), "no candidate")
        choice = question["choices"].index(said["withdrawn"])
        must(choice not in gone, "a second withdrawal")
        gone.append(choice)

    def on_casting_vote(self, _: Any, said: Any) -> None:
        must(self.outcome_row and self.final is None, "a casting vote at another time")
        must(self.questions[said["question"]].get("casting_vote"), "no casting vote in the rules")
        must(said["vote"] in ("yes", "no") and said["question"] not in self.decided, "which vote")
        self.decided.add(said["question"])

    def on_write_ins(self, row: Any, said: Any) -> None:
        must(self.outcome_row and self.final is None, "a review at another time")
        must(not self.reviews, "a second review")
        reviewed = [review["question"] for review in said["questions"]]
        must(reviewed, "a review of no question")
        if self.is_members_copy:
            for review in said["questions"]:
                question = self.questions[review["question"]]
                must("write_ins" in question, "a review of a question without write-ins")
                must(all(len(pair) == 2 for pair in review["accepted"]), "a spelling and its name")
                check_readable(question, review["result"], is_reviewed=True)
        else:
            results = parse(self.files["outcome.json"])["questions"]
            expected = [result["id"] for result in results if "write_ins" in result]
            must(reviewed == expected, "the questions of a review")
        self.reviews = dict(zip(reviewed, said["questions"], strict=True))
        if self.d["version"] >= 6:
            self.reviewed_at = row["at"]
            for question_id, review in self.reviews.items():
                check_listed_names(self.questions[question_id], review["accepted"])

    def is_voting(self, row: Any) -> bool:
        is_over = self.closed or self.state & {"close-early", "paper-done"}
        return not is_over and row["at"] < self.ends

    def awaits_paper(self, row: Any) -> bool:
        waits = "paper" in self.d and (self.marks or "meeting" not in self.d)
        is_over = self.closed or "paper-done" in self.state
        return bool(waits) and not is_over and row["at"] < self.ends + self.d["paper"] * 10**6

    def on_paper(self, row: Any, _: Any) -> None:
        must("paper" in self.d and row["at"] >= self.d["opens"] and self.final is None, "a mark")
        must(self.is_voting(row) or self.awaits_paper(row), "a mark too late")
        self.marks.append(row["object"]["number"])
        self.ballot_keys.add(row["object"]["key"])

    def on_paper_done(self, row: Any, said: Any) -> None:
        must(row["at"] >= self.d["opens"] and self.final is None, "paper-done at another time")
        must(self.awaits_paper(row) and not self.is_voting(row), "paper-done at another time")
        must(said["papers"] <= said["marks"] == len(self.marks), "the numbers of paper-done")
        self.state.add("paper-done")

    def on_close_early(self, row: Any, _: Any) -> None:
        must(self.d.get("close_by_hand") and "announce" in self.state, "an early close")
        must(self.is_voting(row) and row["at"] >= self.d["opens"], "the time of an early close")
        self.state.add("close-early")
        self.ends = row["at"]

    def on_close(self, row: Any, _: Any) -> None:
        must(not (self.closed or self.awaits_paper(row)) and row["at"] >= self.ends, "a close")
        self.closed = True

    def on_restored(self, _: Any, said: Any) -> None:
        must(said["node"] <= len(self.nodes), "a node")

    def on_lengthen(self, _: Any, said: Any) -> None:
        must(said["opening_days"] > self.days, "lengthen")
        self.days = said["opening_days"]

    def on_page(self, _: Any, __: Any) -> None:
        pass

    def on_seen(self, _: Any, said: Any) -> None:
        steps = [self.steps[n] for n in (0, self.n - 1) if n < len(self.steps)]
        must(raw(said["step"]) in steps, "what was seen")
        message = tag("seen") + self.e + raw(said["step"]) + u(64, said["time"])
        key = raw(self.d["auditors"][said["auditor"] - 1]["key"])
        must(signed(key, message, raw(said["signature"])), "an auditor's signature")

    def on_differs(self, _: Any, said: Any) -> None:
        must(self.closed, "differs before the close")
        last = {who["ballot_key"] for who in self.people.values()}
        last = self.ballot_keys if "codes" in self.d else last
        cast = {(row["key"], row["ballot"]) for row in self.ballots}
        must(said["key"] in last and (said["key"], said["ballot"]) not in cast, "differs")
        c0 = sha(raw(said["ballot"]))
        key = raw(said["key"])
        signature = raw(said["signature"])
        must(signed(key, tag("ballot") + self.e + key + c0, signature), "differs: not signed")
        leaf = tag("receipt") + self.e + key + c0 + sha(signature)
        proof = said["proof"]
        fits(proof, {"index": "n", "path": [32], "signatures": BY_NODE, "size": "p"}, "proof")
        top = reached(leaf, proof["index"], proof["size"], [raw(each) for each in proof["path"]])
        message = tag("receipts") + self.cluster + u(64, proof["size"]) + top
        good = {
            each["node"]
            for each in proof["signatures"]
            if signed(nth(self.nodes, each["node"]), message, raw(each["signature"]))
        }
        must(said["node"] in good, "differs: no receipt")
        self.differs.append(b64(sha(jcs(said))))

    def on_lost(self, row: Any, said: Any) -> None:
        j = said["layer"]
        r = said["by"]
        must(self.t and j != r and max(j, r) <= self.n, "a loss")
        must(
            raw(said["step"]) in self.steps[min(self.complete, j - 1) : j], "a loss at another step"
        )
        message = tag("lost") + self.e + u(8, j) + u(8, r) + raw(said["step"]) + raw(row["id"])
        must(signed(nth(self.trustees, r), message, raw(said["signature"])), "who shall open")
        must(all(self.standing(each["by"]) for each in self.standing(j)), "a second loss")
        loss = {"id": row["id"], "here": False, "act": self.act_message, "late": self.is_counted}
        self.losses.append(said | loss)
        lost = {each["layer"] for each in self.losses if not each["here"]}
        must(len(lost) <= self.n - self.t, "too many losses")

    def standing(self, j: int) -> list[dict[str, Any]]:
        return [each for each in self.losses if each["layer"] == j and not each["here"]]

    def on_here(self, _: Any, said: Any) -> None:
        j = said["layer"]
        must(j > self.complete, "here when the layer is complete")
        found = [of for of in self.losses if of["id"] == said["lost"] and of["layer"] == j]
        message = tag("here") + self.e + u(8, j) + raw(said["lost"])
        must(found and signed(nth(self.trustees, j), message, raw(said["signature"])), "here")
        found[0]["here"] = True

    def on_go_on(self, _: Any, said: Any) -> None:
        evidence = [raw(each) for each in said["evidence"]]
        must(evidence == sorted(set(evidence)), "the order of evidence")
        must(nth(self.steps, said["layer"]) == raw(said["step"]), "go-on at another step")
        self.go_ons.append(said | {"late": self.is_counted})

    def on_outcome(self, row: Any, _: Any) -> None:
        must(self.outcome_row is None, "a second outcome")
        if self.final is None:
            self.outcome_row = row

    def on_confirm(self, row: Any, said: Any) -> None:
        if self.final is None:
            published = self.outcome_row
            must(published and said["hash"] == published["object"]["hash"], "what is confirmed")
            start = max(published["at"], self.reviewed_at)
            must(row["at"] >= start + self.d["complaints"] * 10**6, "confirmed too early")
            self.final = row

    def on_annul(self, row: Any, _: Any) -> None:
        self.final = self.final or row

    def in_time(self, said: Any) -> bool:
        """Return whether a row is within the head of the outcome, if that is published."""
        return self.outcome_row is None or not said["late"]

    def check_helpers(self) -> None:
        """Opening for another trustee needs a loss that stands, and exactly t helpers."""
        if self.board is None:
            return
        self.losses = list(filter(self.in_time, self.losses))
        by = {j: said["by"] for (j, _), said in self.accounts.items()}
        people = {
            (j, *(each["trustee"] for each in said["helpers"]))
            for (j, _), said in self.accounts.items()
        }
        must(len(people) == len(by), "other helpers for another weight")
        for (j, _), said in self.accounts.items():
            r = said["by"]
            helpers = [each["trustee"] for each in said["helpers"]]
            must(helpers == sorted(set(helpers)), "the helpers' order")
            must(by[j] == r, "a layer by two trustees")
            if r == j:
                continue
            must(len(helpers) == self.t and r in helpers and j not in helpers, "the helpers")
            for k in helpers:
                gone = k < j and self.standing(k) and by.get(k) != k
                must(not gone, "help of somebody who is lost")
            head_of = tag("helps") + self.e + u(8, j) + u(8, r)
            given = [
                (nth(self.trustees, k), raw(h["signature"]))
                for k, h in zip(helpers, said["helpers"], strict=True)
            ]
            acts = [head_of + sha(loss["act"]) for loss in self.standing(j) if loss["by"] == r]
            helped = any(all(signed(key, act, by) for key, by in given) for act in acts)
            must(helped, "help without a loss")

    def check_losses(self) -> None:
        """After great losses somebody must have let the next one go on."""
        if self.board is None:
            return
        counted = "outcome.json" in self.files
        for (j, _), said in self.accounts.items():
            lost = len(said["unopened"]) + said["surplus"]
            goes_on = len(self.steps) > j + 1 or (counted and len(self.steps) > j)
            if lost > 3 and lost * 100 > said["taken"] and goes_on:
                go_ons = [each for each in self.go_ons if j == self.n or self.in_time(each)]
                must(any(each["layer"] == j + 1 for each in go_ons), "great losses")
        let_go = {each for go_on in self.go_ons for each in go_on["evidence"]}
        must(not counted or set(self.differs) <= let_go, "a ballot that differs")
