"""`plurality/1`, `approval/1` and the lot."""

from hashlib import sha256

from quorate_counting import Question, Tie, count, pack

TENNESSEE = ("Memphis", "Nashville", "Chattanooga", "Knoxville")


def ask(method: str, choices: int, seats: int = 1, **members: str) -> Question:
    names = tuple(map(str, range(choices)))
    return Question("q", "?", names, method, 1, choices, seats, **members)  # type: ignore[arg-type]


def test_the_choice_with_the_most_votes_is_elected() -> None:
    capital = Question("capital", "Where?", TENNESSEE, "plurality")
    votes = {0: 42, 1: 26, 2: 15, 3: 17}
    result = count(capital, {pack(capital, [each]): got for each, got in votes.items()}, b"")
    assert (result.elected, result.counts, result.valid) == ((0,), (42, 26, 15, 17), 100)


def test_the_most_votes_win_and_the_lot_decides_only_the_last_seat() -> None:
    board = ask("approval", 5, 3)
    result = count(board, {b"\0\1\2": 3, b"\0\3": 1, b"\4": 3}, b"seed")
    assert result.counts == (4, 3, 3, 1, 3)
    (tie,) = result.ties
    assert (tie.among, tie.by, tie.step) == ((1, 2, 4), "lot", "elect")
    assert result.elected == (0, *tie.chosen)
    assert len(tie.chosen) == 2


def test_no_lot_is_drawn_if_all_tied_choices_get_a_seat() -> None:
    result = count(ask("plurality", 3, 2), {b"\0": 2, b"\1": 2, b"\2": 1}, b"")
    assert (result.elected, result.ties) == ((0, 1), ())


def test_a_choice_without_a_vote_is_not_elected() -> None:
    assert count(ask("plurality", 3, 2), {b"\0": 2}, b"").elected == (0,)
    for profile in ({}, {b"": 7}):
        result = count(ask("approval", 3, 2), profile, b"")
        assert (result.elected, result.ties, result.valid) == ((), (), 0)


def test_the_lot_depends_on_its_seed_and_on_every_ballot() -> None:
    level = ask("plurality", 8)

    def winners(profile: dict[bytes, int]) -> set[tuple[int, ...]]:
        return {count(level, profile, bytes([seed])).elected for seed in range(32)}

    even = {bytes([each]): 5 for each in range(8)}
    assert len(winners(even)) > 4
    drawn = {
        count(level, {bytes([each]): votes for each in range(8)}, b"").elected
        for votes in range(1, 33)
    }
    assert len(drawn) > 4
    assert count(level, dict(reversed(even.items())), b"") == count(level, even, b"")


def test_the_lot_follows_its_documented_formula() -> None:
    profile = {bytes([each]): 5 for each in range(8)}
    whole = b"".join(b"\0\0\0\1" + packed + bytes(15) + b"\5" for packed in profile)
    start = b"quorate/lot/1\0" + b"\0\0\0\4seed" + sha256(whole).digest() + b"\0\0\0\1q"
    first = min(range(8), key=lambda choice: sha256(start + choice.to_bytes(4)).digest())
    result = count(ask("plurality", 8), profile, b"seed")
    assert result.ties == (Tie("elect", tuple(range(8)), result.elected, "lot"),)
    assert result.elected == (first,)


def test_ties_may_go_by_the_order_of_the_ballot() -> None:
    level = ask("plurality", 8, ties="ballot-order")
    result = count(level, {bytes([each]): 5 for each in range(8)}, b"seed")
    assert (result.elected, result.ties[0].by) == ((0,), "ballot-order")
