"""Views of elections."""

from quorate_counting.rules import Headcount
from quorate_node.application.queries import ElectionView
from quorate_replication.state.ballot_box.simple import SimpleBox, pack_ballot_paper
from quorate_replication.state.clock import NEVER_US


def view(cluster_us: int, opens_us: int = 0, *, closed: bool = False) -> ElectionView:
    return ElectionView(
        name="board",
        creator="",
        box=SimpleBox(pack_ballot_paper(["all"], ["yes"]), [0]).summary("board", 9),
        end_us=9,
        closed=closed,
        annulled_because="",
        cluster_us=cluster_us,
        voted=Headcount(0, 0),
        opens_us=opens_us,
    )


def test_an_election_without_an_opening_time_is_open_before_the_first_clock_reading() -> None:
    assert view(NEVER_US).is_open
    assert not view(NEVER_US, closed=True).is_open
    assert [view(now, 5).is_open for now in (NEVER_US, 4, 5)] == [False, False, True]
