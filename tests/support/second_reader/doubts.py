"""Which questions are undecided, by "No decision" in docs/reference/counting-methods.md."""

from collections.abc import Callable
from fractions import Fraction
from typing import Any

from support.second_reader.answers import highest
from support.second_reader.rules import People, candidates, motion, needed, seated

HALF = {"more_than": "1/2"}
WITH_VOID = ("yes+no+invalid", "ballots")
UNLISTED = ""
"""The name of the candidate whom any write-in may mean. No choice has it."""


def new_base(majority: Any, base: int, withheld: int, uncounted: int) -> int:
    of = majority.get("of", "yes+no")
    return base + (withheld + uncounted if of == "yes+no" else uncounted if of in WITH_VOID else 0)


class Doubt:
    """One question's signed result, and the ballots that it lacks."""

    def __init__(self, question: Any, result: Any, withheld: People, uncounted: People) -> None:
        write_ins = result.get("write_ins", {})
        if "write_ins" in question:
            choices = [*question["choices"], *write_ins.get("names", []), UNLISTED]
            question = question | {"choices": choices}
            result = result | {"counts": [*result.get("counts", []), 0]}
        self.q = question
        self.r = result
        self.people = (withheld, uncounted)
        self.w, self.u = (each[question.get("weighted", True)] for each in self.people)
        unreviewed = 0 if "moved" in write_ins else int(write_ins.get("answers", 0))
        self.v = self.w + self.u + unreviewed
        self.written_votes = int(write_ins["votes"]) if unreviewed else 0
        self.seats = question.get("seats", 1)
        self.method, self.names = question["method"].partition("/")[0], question["choices"]
        self.counts = [int(each) for each in result.get("counts", [])]
        self.valid = int(result.get("valid", sum(self.counts)))
        self.standing = [n for n in range(len(self.names)) if n not in result.get("withdrawn", [])]
        leaders = sorted((n for n, got in enumerate(self.counts) if got), key=self.fewer_votes)
        self.winners = result.get("elected", leaders[: self.seats])
        self.losers = [n for n in self.standing if n not in self.winners]

    def fewer_votes(self, choice: int) -> int:
        return -self.counts[choice]

    def is_undecided(self) -> bool:
        if not self.v:
            return False
        if self.r.get("decision") == "no-quorum":
            checks = zip(
                map(self.r["quorum"].get, ("heads", "weight")), self.people[1], strict=True
            )
            reached = all(it["voted"] + more >= it["needed"] for it, more in checks if it)
            return reached and "counts" not in self.q["quorum"]
        if self.w and self.method not in ("motion", "plurality"):
            return True
        tests = {
            "motion": self.motion_holds,
            "yes-no-abstain": self.yes_votes_hold,
            **dict.fromkeys(("plurality", "approval", "score", "cumulative"), self.totals_hold),
            **dict.fromkeys(("dhondt", "sainte-lague"), self.lists_hold),
        }
        leads = {"majority-judgment": self.grades, "schulze": self.pairs, "star": self.runoffs}
        if self.method in tests:
            return not tests[self.method]()
        return not (self.valid and leads.get(self.method, self.transfers)())

    def least(self, majority: Any, base: int) -> int:
        return needed(majority, new_base(majority, base, self.w, self.u))

    def trial(self, choice: int, more: int, counts: Any = None) -> list[int]:
        return [got + more * (n == choice) for n, got in enumerate(counts or self.counts)]

    def motion_holds(self) -> bool:
        least = self.least(self.q.get("majority", HALF), self.r.get("base", 0))
        may_tie = self.u and self.q.get("casting_vote") and self.r["decision"] == "rejected"
        for choice in self.standing:
            tests: Any = [(self.trial(choice, self.v), least)]
            if heads := self.r.get("heads"):
                rule = self.q["heads_majority"]
                more = [each.voters for each in self.people]
                counts = self.trial(choice, sum(more), heads["counts"])
                tests.append((counts, needed(rule, new_base(rule, heads["base"], *more))))
            if motion(self.q, tests)["decision"] != self.r["decision"]:
                return False
            if may_tie and all(counts[0] + 1 >= bound for counts, bound in tests):
                return False
        return True

    def totals_hold(self) -> bool:
        majority = self.q.get("majority")
        none = self.q.get("none_of_the_above")
        least = self.least(majority, self.r.get("base", 0)) if majority else 0
        if any(tie["by"] == "all" for tie in self.r.get("ties", [])):
            return False
        if self.r.get("decision") == "vacant" and majority and self.q.get("runoff", 2):
            against = self.counts[self.names.index(none)] if none else 0
            has_rivals = "write_ins" in self.q or len(self.standing) - bool(none) > self.seats
            if has_rivals and against < least:
                return False
        more = self.v * (highest(self.q) if self.method in ("score", "cumulative") else 1)
        if self.method == "cumulative":
            more = min(more, (self.w + self.u) * highest(self.q) + self.written_votes)
        blank = [-1] if majority and majority.get("of") in WITH_VOID else []
        for choice in self.standing + blank:
            counts = self.trial(choice, more)
            against = counts[self.names.index(none)] if none else 0
            passed = [n for n in self.standing if counts[n] > against and counts[n] >= least]
            runoff = seated(self.q, counts, least)["runoff"]
            if self.best({n: counts[n] for n in passed}) != sorted(self.winners):
                return False
            if runoff != self.r.get("runoff"):
                return False
        return True

    def best(self, totals: dict[Any, Any]) -> list[Any]:
        """Return the keys that get a seat. Only the ballot's order breaks a tie."""
        ties = self.q.get("ties", "none")
        order = sorted(totals, reverse=ties == "reverse-ballot-order")
        order.sort(key=lambda each: -totals[each])
        if ties == "none" and order[self.seats :]:
            order = [each for each in order if totals[each] > totals[order[self.seats]]]
        return sorted(order[: self.seats])

    def lists_hold(self) -> bool:
        step = 1 if self.method == "dhondt" else 2
        sizes = self.q.get("list_sizes", [self.seats] * len(self.names))
        least = needed(self.q["threshold"], self.valid + self.v) if "threshold" in self.q else 1
        for choice in self.standing:
            averages = {
                (n, seat): Fraction(got, 1 + step * seat)
                for n, got in enumerate(self.trial(choice, self.v))
                for seat in range(sizes[n] if got >= least else 0)
            }
            if [n for n, _ in self.best(averages)] != sorted(self.winners):
                return False
        return True

    def yes_votes_hold(self) -> bool:
        majority = self.q.get("majority", HALF)

        def least(choice: int) -> int:
            no, _, yes = self.r["grades"][choice]
            bases = {"yes+no": yes + no, "yes+no+invalid": yes + no + self.r.get("void", 0)}
            base = bases.get(majority.get("of", "yes+no"), self.r.get("base", 0))
            return self.least(majority, base)

        won = [self.counts[n] for n in self.winners]
        last = min(won) if len(won) == self.seats else 0
        stay = all(self.counts[n] >= least(n) for n in self.winners)
        return stay and all(self.counts[n] + self.v < max(least(n), last) for n in self.losers)

    def order_holds(self, beats: Callable[[int, int], bool]) -> bool:
        duels = [(a, b) for a in self.winners for b in self.losers]
        lost = [n for n in self.losers if self.names[n] in candidates(self.q)]
        if len(self.winners) < self.seats and lost:
            if "none_of_the_above" not in self.q:
                return False
            duels += [(self.names.index(self.q["none_of_the_above"]), b) for b in lost]
        return all(beats(a, b) for a, b in duels)

    def grades(self) -> bool:
        def medians(choice: int, added: int) -> list[int]:
            given = [g for g, votes in enumerate(self.r["grades"][choice]) for _ in range(votes)]
            given = sorted(given + [added] * self.v)
            return [given.pop((len(given) - 1) // 2) for _ in range(len(given))]

        return self.order_holds(lambda a, b: medians(a, 0) > medians(b, len(self.q["grades"]) - 1))

    def pairs(self) -> bool:
        pairs = self.r["pairs"]
        default = self.q.get("default_option")

        def is_dropped(option: int, more_pro: int, more_con: int) -> bool:
            if not default or self.names[option] not in candidates(self.q):
                return False
            at = self.names.index(default)
            pro = pairs[option][at] + more_pro
            con = pairs[at][option] + more_con
            ratio = Fraction(
                self.q.get("ratios", {}).get(self.names[option], "1:1").replace(":", "/")
            )
            return pro <= con or pro < con * ratio or pro < self.q.get("option_quorum", 0)

        return not any(is_dropped(n, 0, self.v) for n in self.winners) and self.order_holds(
            lambda a, b: pairs[a][b] > pairs[b][a] + self.v or is_dropped(b, self.v, 0)
        )

    def runoffs(self) -> bool:
        points = self.counts
        far = max(2 * self.valid + 3 * self.v, 5 * self.v)
        is_far = self.order_holds(lambda a, b: points[a] - points[b] > far)
        if is_far and self.q.get("ties") != "none":
            return True
        others = set(self.standing)
        for each in self.r["rounds"]:
            for winner in each.get("elected", []) if each["step"] == "runoff" else []:
                others.remove(winner)
                p = min(points[winner], max((points[n] for n in others), default=0))
                near = sum(points[n] + 5 * self.v >= p for n in others)
                if near > 1 or (near and 2 * each["votes"][winner] - sum(each["votes"]) <= self.v):
                    return False
        return all(tie["chosen"] for tie in self.r.get("ties", []))

    def transfers(self) -> bool:
        rounds = self.r["rounds"]
        if not self.losers:
            return True
        if self.seats == 1 and self.q.get("ties") != "none":
            certain = list(map(Fraction, rounds[0]["votes"]))
            gone = set[int]()
            for each in rounds:
                gone.add(each.get("of", -1))
                left = [certain[n] for n in self.standing if n not in gone]
                if sum(certain) - sum(left) + self.v < min(left):
                    certain = list(map(Fraction, each["votes"]))
                if 2 * max(certain) > sum(certain) + self.v:
                    return True
            return False
        bound = Fraction(self.valid + self.v, self.seats + 1)
        safe = {n for n in self.standing if self.counts[n] > bound}
        for second in rounds[1:2] if safe >= set(rounds[0].get("elected", [])) else []:
            if second["step"] == "surplus":
                enough = Fraction(second.get("quota", self.r.get("quota"))) + self.seats * self.v
                elected = second.get("elected", [])
                safe |= {n for n in elected if Fraction(second["votes"][n]) > enough}
        return len(self.winners) == self.seats and safe >= set(self.winners)
