"""The board, and the layers that trustees took off."""

from collections import Counter
from itertools import pairwise
from typing import Any

from support.second_reader import meeting, paper
from support.second_reader.basis import (
    all_signed,
    b64,
    bytes_of,
    fits,
    head,
    jcs,
    leaf,
    must,
    nth,
    parse,
    pieces,
    raw,
    root,
    root_over,
    sha,
    signed,
    tag,
    u,
)
from support.second_reader.beginning import Beginning
from support.second_reader.shapes import ACCOUNT, BY_NODE, HEAD


class Ballots(Beginning):
    """Goes on with the ballots."""

    def check_board(self) -> None:
        board = self.board
        d = self.d
        heads = {"actions": HEAD, "ballots": HEAD, "roll": HEAD}
        fits(board, {**heads, "signatures": BY_NODE}, "board")
        rows = self.lines("board.jsonl")
        closing = board["actions"]["count"]
        must(head(rows) == board["ballots"] and head(self.rolls) == board["roll"], "the heads")
        must(head(list(map(jcs, self.rows[:closing]))) == board["actions"], "the head of actions")
        last = self.rows[closing - 1]
        must(last["what"] == "close" and last["object"] == {"election": b64(self.e)}, "the close")
        self.message = tag("board") + self.e + bytes_of(board["ballots"])
        self.message += bytes_of(board["roll"]) + bytes_of(board["actions"])
        self.majority(board["signatures"], self.message)
        self.ballots = [parse(row) for row in rows]
        must(all(a["number"] < b["number"] for a, b in pairwise(self.ballots)), "the rows' order")
        weights = {each["weight"] for each in d["classes"]}
        entitled = {
            number: self.weight(who)
            for number, who in self.people.items()
            if who["group"] in self.groups and self.weight(who) in weights
        }
        entitled = meeting.ballots(d["meeting"]) if "meeting" in d else entitled
        self.entitled = entitled
        marks = paper.keys_of(self.rows) if "paper" in d else {}
        if "paper" in d:
            markable = {each for each in entitled if self.people[each]["group"] != "own-keys"}
            paper.check_board(self.rows, self.ballots, markable, self.keys)
        for row in self.ballots:
            shape = {"ballot": d["padded"] + 48 * self.n, "key": 32, "number": "p"}
            fits(row, {**shape, "signature": 64, "weight": "p"}, "row")
            who = self.people[row["number"]]
            key = marks.get(row["number"], who["ballot_key"])
            must(row["key"] == key and not who["gone"], "a voter")
            must(entitled.get(row["number"]) == row["weight"], "may not vote")
            must(self.admits_late or not who["late"], "came too late")
            message = tag("ballot") + self.e + raw(row["key"]) + sha(raw(row["ballot"]))
            must(signed(raw(row["key"]), message, raw(row["signature"])), "a ballot's signature")
        cast = Counter(row["weight"] for row in self.ballots)
        small = {weight for weight in cast if cast[weight] < d["min_cast"]}
        self.withheld = sorted(small) if d["small"] == "withhold" else []
        self.weights = sorted(cast.keys() - set(self.withheld))
        has_rare_weight = any(cast[weight] < 10 for weight in self.weights)
        self.has_members_copy = len(weights) > 1 and has_rare_weight
        must(self.has_members_copy or not self.is_members_copy, "hashes without a rare weight")

    def majority(self, given: Any, message: bytes) -> None:
        count = all_signed(given, "node", self.nodes, lambda _: message)
        must(count > len(self.nodes) // 2, "no majority")

    def layers(self) -> None:
        self.steps, self.accounts = [sha(self.message)], dict[tuple[int, int], Any]()
        self.leaves = dict[tuple[int, int], list[bytes]]()
        lists = {w: self.given(w) for w in self.weights}
        before = dict.fromkeys(self.weights, self.message)
        for j in range(1, self.n + 1):
            found = {name for name in self.files if name.startswith(f"layer-{j}/")}
            wanted = [name for w in self.weights for name in self.layer_files(j, w)]
            must(found in (set[str](), set(wanted)), "a layer's files")
            must(not found or len(self.steps) == j, "a layer after one that is not there")
            for w in self.weights if found else ():
                lists[w] = self.layer(j, w, lists[w], before[w])
                before[w] = self.files[f"layer-{j}/weight-{w}.json"]
            if len(found) == len(wanted) and len(self.steps) == j:
                self.steps.append(sha(self.steps[-1] + b"".join(before[w] for w in self.weights)))
        self.lists = lists

    def given(self, weight: int) -> list[bytes]:
        return [raw(row["ballot"]) for row in self.ballots if row["weight"] == weight]

    def layer(self, j: int, w: int, taken: list[bytes], before: bytes) -> list[bytes]:
        """Check an opening, and return its entries: none if there are only hashes."""
        output, account = (self.files[name] for name in self.layer_files(j, w))
        said = parse(account)
        fits(said, ACCOUNT, "account")
        self.accounts[j, w] = said
        must((said["layer"], said["weight"]) == (j, w), "a list")
        if self.is_hashed(j):
            entries = []
            leaves = pieces(output, 32)
            is_intact = len(leaves) == said["kept"] and b64(root_over(leaves)) == said["after"]
            must(is_intact, "hashes that are not intact")
            must(len(set(leaves)) == len(leaves), "a leaf twice")
        else:
            entries = pieces(output, self.d["padded"] + 48 * (self.n - j))
            leaves = list(map(leaf, entries))
        self.leaves[j, w] = leaves
        unopened = [raw(each) for each in said["unopened"]]
        copies = said["copies"]
        must(all(a < b for a, b in pairwise(entries)), "the list's order")
        must(unopened == sorted(unopened) and not Counter(unopened) - Counter(taken), "unopened")
        copied = [raw(each["entry"]) for each in copies]
        must(copied == sorted(set(copied)) and set(map(leaf, copied)) <= set(leaves), "copies")
        must(all(each["count"] > 1 for each in copies), "copies")
        surplus = sum(each["count"] - 1 for each in copies)
        numbers = [len(taken), len(leaves), len(unopened), surplus]
        must(numbers[0] == sum(numbers[1:]), "the numbers")
        must(
            [said["taken"], said["kept"], said["surplus"]] == [*numbers[:2], surplus], "the numbers"
        )
        roots = [root(taken), root_over(leaves), root(unopened), root(list(map(jcs, copies)))]
        must([said["before"], said["after"]] == [b64(each) for each in roots[:2]], "the roots")
        message = tag("opening") + self.e + u(8, j) + u(64, w) + b"".join(roots)
        message += b"".join(u(64, number) for number in numbers) + sha(before)
        must(signed(nth(self.trustees, said["by"]), message, raw(said["signature"])), "an opening")
        must((said["by"] == j) == (not said["helpers"]), "helpers")
        return entries
