"""The numbers of the decisions, the search in them, and lists that leave out the past ones."""

from datetime import UTC, datetime
from hashlib import sha256

import pytest

from quorate_node.application import queries, register
from quorate_node.auth.audience import INSIDER
from quorate_node.errors import Refusal
from quorate_proto.v1.election_pb2 import ListDecisionsRequest
from quorate_replication.state.outcome import Outcome
from support.clubs.registrar import Registrar
from support.state import actions
from support.state.electorate_state import Club, announcing, entry
from support.state.state_commands import NOON

HOUR_S = 3600
YEAR = datetime.fromtimestamp(NOON // 10**6, UTC).year
NEW_YEAR_US = int(datetime(YEAR + 1, 1, 1, tzinfo=UTC).timestamp()) * 10**6
MINUTE_US = 60 * 10**6


class Board(Club):
    """A club whose decisions each have an electorate of one director."""

    def open(self, name, title="Board", *, director="ada", at_us=NOON, **settings):
        electorate_id = sha256(name.encode()).digest()[:16]
        self.registrar = Registrar(electorate=electorate_id)
        self.change(entry(director, 1), names=[director], at_us=at_us)
        decision = {"named_voters": True, "roll_call": True, "groups": (), "codes": "election"}
        times = {"ends_us": 2 * NEW_YEAR_US, "close_by_hand": True}
        terms = actions.define(actions.CHAIR, title=title, **decision | times | settings)
        head = self.state.roll_of(electorate_id).log.head
        assert self.do(actions.draft(terms, name), at_us=at_us) is Outcome.ACCEPTED
        announcement = announcing(terms, head, name=name, electorate=electorate_id)
        assert self.do(announcement, at_us=at_us) is Outcome.ACCEPTED

    def finish(self, name):
        self.given(actions.act("close", name=name))
        self.given(actions.record_result(self.state, name))

    def numbers(self, **filters):
        listed = register.list_decisions(self.state, ListDecisionsRequest(**filters))
        return [(decision.name, decision.year, decision.number) for decision in listed.decisions]

    def names(self, **filters):
        return [name for name, _, _ in self.numbers(**filters)]

    def current(self):
        page = queries.list_elections(self.state, "", 100, INSIDER, omit_past_decisions=True)
        return [view.name for view in page.records]


def test_numbers_survive_an_annulment_without_ballots_a_deletion_and_a_snapshot():
    board = Board()
    for name in ("c", "a", "b"):
        board.open(name)
    numbers = [("b", YEAR, 3), ("a", YEAR, 2), ("c", YEAR, 1)]
    assert board.numbers() == numbers

    assert board.do(actions.act("annul", name="c", reason="A typo")) is Outcome.ANNULLED
    board.finish("a")
    board.given(actions.delete(board.state, "a"))
    assert board.numbers() == numbers
    assert board.names(deleted=True) == ["a"]

    board.restart()
    assert board.numbers() == numbers


def test_numbers_begin_again_at_new_year_in_the_organisations_zone():
    board = Board()
    board.open("summer")
    board.open("eve", at_us=NEW_YEAR_US - 30 * MINUTE_US)
    board.open("night", at_us=NEW_YEAR_US + 30 * MINUTE_US)

    assert board.numbers()[:2] == [("night", YEAR + 1, 1), ("eve", YEAR, 2)]
    in_berlin = board.numbers(utc_offset_s=HOUR_S)
    assert in_berlin[:2] == [("night", YEAR + 1, 2), ("eve", YEAR + 1, 1)]
    assert board.numbers(utc_offset_s=-5 * HOUR_S)[0] == ("night", YEAR, 3)
    assert board.names(year=YEAR) == ["eve", "summer"]


def test_search_finds_words_a_number_and_a_voter():
    board = Board()
    board.open("trip", "A trip to Genève", description="By train")
    board.open("boat", "Buy a boat", director="bob")

    assert board.names(search="TRAIN geneve") == ["trip"]
    assert board.names(search="boat train") == []
    assert board.names(search=f"{YEAR}/2") == ["boat"]
    assert board.names(search="Bob", voters=["bob"]) == ["boat"]


def test_pages_go_back_from_the_latest_decision():
    board = Board()
    for name in "abc":
        board.open(name)

    assert board.names(page_size=2) == ["c", "b"]
    assert board.names(page_size=2, skip=2) == ["a"]
    assert board.names(skip=5) == []


def test_list_omits_only_the_decisions_that_wait_for_nothing():
    board = Board()
    for name in ("open", "published", "annulled"):
        board.open(name)
    board.open("unpublished", publish_by_hand=True)
    board.open("election", roll_call=False)
    assert len(board.current()) == 5

    for name in ("published", "unpublished", "election"):
        board.finish(name)
    board.do(actions.act("annul", name="annulled", reason="A typo"))

    assert board.current() == ["election", "open", "unpublished"]
    assert "election" not in board.names()


@pytest.mark.parametrize(
    "fields", [{"page_size": 201}, {"utc_offset_s": 10**6}, {"voters": list("abcdef")}]
)
def test_request_beyond_a_limit_is_refused(fields):
    with pytest.raises(Refusal, match=next(iter(fields))):
        register.check_request(ListDecisionsRequest(**fields))
