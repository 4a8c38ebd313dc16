"""Membership changes: which configurations a leader appends, and when they take effect."""

import json
import shutil
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from quorate_common.data_format import LATEST_FORMAT, MIN_FORMAT
from quorate_replication.cluster_config import ClusterConfig, ClusterMember, decode_config
from quorate_replication.engine import Committed, Dropped, ProposalResult
from quorate_replication.errors import Removed, RemovedError
from quorate_replication.raft import membership
from quorate_replication.raft.membership import CONFIG_ENTRY
from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    Entry,
    Hello,
    NotProposed,
    PreVote,
    ProposeConfig,
    Rejected,
    RejectReason,
    RequestPreVote,
    Standing,
    TimeoutNow,
    Vote,
    Welcome,
)
from support.raft.single_raft_node import Lone, MakeLone, batch, registration

KEPT = sorted((Path(__file__).parents[1] / "kept").iterdir())


def greets(
    member: Lone, name: str, *, reads: int = LATEST_FORMAT, **more: Any
) -> Welcome | Rejected:
    """Let a member greet as a program does that reads a format."""
    hello = Hello(
        member.options.cluster_id, name, name.encode().ljust(16), Standing.VOTER, 1, b"r" * 16
    )
    reported = {"format": reads, "last_index": 1 << 40, "address": f"{name}:7", **more}
    return member.member.handshake.on_hello(replace(hello, **reported))


def voters(member: Lone) -> list[str]:
    return list(member.member.status.configuration.voters)


def members(member: Lone) -> list[str]:
    return list(member.member.status.configuration.names)


def acknowledge(member: Lone, *peers: str, counts: bool = True) -> None:
    """Let followers have all that the leader has."""
    for _ in range(2):  # the second for what the first has led to
        for peer in peers:
            end = member.log[-1].index + 1
            reply = AppendReply(
                member.member.raft.term, end, success=True, reset=False, counts=counts
            )
            member.receive(peer, reply)


def leader(lone: MakeLone, *, reads: int = LATEST_FORMAT) -> Lone:
    """Return a leader of three whose config is in the log."""
    member = lone()
    for peer in ("n2", "n3"):
        assert isinstance(greets(member, peer, reads=reads), Welcome)
    member.lead()
    acknowledge(member, "n2", "n3")
    return member


def configs_in(member: Lone) -> list[ClusterConfig]:
    return [decode_config(e.command[1:]) for e in member.log if e.command[:1] == CONFIG_ENTRY]


def ask(member: Lone, config: ClusterConfig, *, forced: bool = False) -> list[ProposalResult]:
    reported: list[ProposalResult] = []
    member.member.proposals.propose_config(config, reported.append, forced=forced)
    member.step()
    return reported


def test_the_initial_configuration_is_logged_once_all_members_can_read_it(lone: MakeLone) -> None:
    member = leader(lone)
    (first,) = configs_in(member)
    assert (first.number, first.format, first.names) == (1, LATEST_FORMAT, ("n1", "n2", "n3"))
    assert member.membership.config == first


def formats_in(member: Lone) -> list[int]:
    return [config.format for config in configs_in(member)]


def test_a_format_is_not_enabled_until_every_member_supports_it(lone: MakeLone) -> None:
    member = leader(lone, reads=MIN_FORMAT)
    assert formats_in(member) == [MIN_FORMAT]
    greets(member, "n2")
    member.step()
    assert formats_in(member) == [MIN_FORMAT]  # n3 has not said so yet
    greets(member, "n3")
    member.step()
    assert formats_in(member) == [MIN_FORMAT, LATEST_FORMAT]


def test_a_format_is_not_enabled_while_a_member_is_down(lone: MakeLone) -> None:
    member = leader(lone, reads=MIN_FORMAT)
    member.member.disconnected("n3")
    for peer in ("n2", "n3"):
        greets(member, peer)
    member.step()
    assert written_version(member) == MIN_FORMAT
    member.member.connected("n3")
    member.step()
    assert formats_in(member) == [MIN_FORMAT, LATEST_FORMAT]
    assert written_version(member) == LATEST_FORMAT  # before the entry is committed


@pytest.mark.parametrize("kept", KEPT, ids=lambda path: path.name)
def test_a_majority_takes_a_kept_folder_to_the_oldest_served_format(
    lone: MakeLone, kept: Path, tmp_path: Path
) -> None:
    shutil.copytree(kept, tmp_path, dirs_exist_ok=True)
    stored = json.loads((kept / "member.json").read_text())
    present, missing = sorted(stored["known"])
    member = lone(cluster_id=stored["cluster_id"], names=(stored["name"], present, missing))
    member.member.disconnected(missing)
    member.lead()
    acknowledge(member, present)
    served = max(MIN_FORMAT, stored["version"])  # a newer format stays
    assert member.machine.state.cluster_config.format == served
    assert written_version(member) == served


def written_version(member: Lone) -> int:
    content: dict[str, Any] = json.loads((member.folder / "member.json").read_text())
    return int(content["version"])


def test_no_leader_changes_members_before_an_entry_of_its_own_term_is_committed(
    lone: MakeLone,
) -> None:
    member = lone()
    for peer in ("n2", "n3"):
        greets(member, peer)
    member.lead()
    member.step()
    assert configs_in(member) == []


def test_a_new_member_counts_for_nothing_until_it_has_caught_up(lone: MakeLone) -> None:
    member = leader(lone)
    reported = ask(
        member, member.member.status.configuration.with_member(ClusterMember("n4", "n4:1"))
    )
    member.member.connected("n4")
    acknowledge(member, "n4", counts=False)
    assert reported == []  # of three who vote two are needed
    acknowledge(member, "n2")
    assert reported == [Committed([])]
    assert voters(member) == ["n1", "n2", "n3"]
    acknowledge(member, "n4", "n2")
    assert voters(member) == ["n1", "n2", "n3", "n4"]


def test_a_configuration_sets_the_quorum_once_it_is_appended(lone: MakeLone) -> None:
    member = leader(lone)
    grown = member.member.status.configuration.with_member(ClusterMember("n4", "n4:1"))
    ask(member, grown)
    member.member.connected("n4")
    acknowledge(member, "n2", "n4")
    assert voters(member) == ["n1", "n2", "n3", "n4"]
    before = member.member.raft.commit_index
    end = member.log[-1].index + 1
    member.receive("n2", AppendReply(member.member.raft.term, end, success=True, reset=False))
    assert member.member.raft.commit_index == before  # two of four are none
    member.receive("n3", AppendReply(member.member.raft.term, end, success=True, reset=False))
    assert member.member.raft.commit_index == end - 1


def test_the_next_change_waits_for_the_one_before(lone: MakeLone) -> None:
    member = leader(lone)
    current = member.member.status.configuration
    ask(member, current.without("n3"))
    following = replace(current.without("n3"), number=current.number + 2)
    assert ask(member, following.with_member(ClusterMember("n5"))) == [
        Dropped("there is no leader that takes it")
    ]


def test_a_leader_hands_over_rather_than_remove_itself(lone: MakeLone) -> None:
    member = leader(lone)
    member.forget()
    (reported,) = ask(member, member.member.status.configuration.without("n1"))
    assert isinstance(reported, Dropped)
    assert member.sent(TimeoutNow)


def test_a_leader_that_is_to_be_removed_pauses_proposals_until_a_follower_catches_up(
    lone: MakeLone,
) -> None:
    member = leader(lone)
    without = member.member.status.configuration.without("n1")
    reported: list[ProposalResult] = []
    member.member.proposals.propose(batch(registration("ann")), reported.append)
    member.forget()
    ask(member, without)
    assert member.sent(TimeoutNow) == []  # nobody has ann yet
    member.member.proposals.propose(batch(registration("bob")), reported.append)
    assert [type(each) for each in reported] == [Dropped]  # definite: bob's is tried again
    acknowledge(member, "n2")
    ask(member, without)
    assert member.sent(TimeoutNow, "n2")
    for _ in range(5):  # n2 does not take over, so this one goes on
        member.pass_time(0.2)
        acknowledge(member, "n2")
    member.member.proposals.propose(batch(registration("bob")), reported.append)
    acknowledge(member, "n2")
    assert [type(each) for each in reported] == [Dropped, Committed, Committed]


def test_a_change_without_a_live_quorum_is_refused_unless_forced(lone: MakeLone) -> None:
    member = leader(lone)
    member.member.disconnected("n3")
    without = member.member.status.configuration.without("n2")
    (reported,) = ask(member, without)
    assert isinstance(reported, Dropped)
    assert ask(member, without, forced=True) == []
    assert member.member.status.configuration == without


def test_a_follower_forwards_a_change_and_reports_the_leaders_refusal(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    reported = ask(member, ClusterConfig((ClusterMember("n1"), ClusterMember("n2")), 1, 3))
    (question,) = member.sent(ProposeConfig, "n2")
    member.receive("n2", NotProposed(question.id))
    assert isinstance(reported[0], Dropped)


def config_at(index: int, term: int, *names: str, number: int = 1) -> Entry:
    config = ClusterConfig(tuple(ClusterMember(name, f"{name}:1") for name in names), number, 3)
    return Entry(CONFIG_ENTRY + config.encode(), index, term)


def test_a_configuration_that_is_dropped_from_the_log_was_never_in_effect(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    own = ("n1", "n2", "n3")
    member.receive("n2", AppendEntries(1, 2, 2, 1, (config_at(3, 1, *own),)))
    member.receive("n2", AppendEntries(1, 3, 3, 1, (config_at(4, 1, *own[:2], number=2),)))
    assert members(member) == ["n1", "n2"]
    member.receive("n3", AppendEntries(2, 3, 3, 1, (Entry(b"\1", 4, 2),)))
    assert members(member) == ["n1", "n2", "n3"]
    member.reopen()
    assert members(member) == ["n1", "n2", "n3"]


def _replacement_of_n1(after: Entry) -> AppendEntries:
    """Return how a leader sends and commits the first config, and one that admits n1 again."""
    first = ClusterConfig(
        (ClusterMember("n1"), ClusterMember("n2"), ClusterMember("n3")), 1, LATEST_FORMAT
    )
    configs = enumerate((first, first.with_member(ClusterMember("n1", since=2))), after.index + 1)
    entries = tuple(Entry(CONFIG_ENTRY + config.encode(), index, 1) for index, config in configs)
    return AppendEntries(1, entries[-1].index, after.index, after.term, entries)


def test_a_disk_that_applies_its_own_replacement_stops_for_good(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    with pytest.raises(Removed, match="its disk replaced"):
        member.receive("n2", _replacement_of_n1(member.log[-1]))
    with pytest.raises(RemovedError):
        member.reopen()


def test_a_replacement_disk_stays_a_member_across_restarts(
    lone: MakeLone,
) -> None:
    member = lone(standing=Standing.REPLACING)
    sent = _replacement_of_n1(member.log[-1])
    member.receive("n2", sent)
    member.membership.caught_up()
    member.reopen()  # it applies both configs once more
    member.receive("n2", sent)
    assert member.member.status.applied_index == sent.commit_index
    assert member.member.status.votes


def test_a_learner_does_not_campaign_but_grants_votes(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    learner = ClusterConfig(
        (ClusterMember("n1", votes=False), ClusterMember("n2"), ClusterMember("n3")), 1, 3
    )
    entry = Entry(CONFIG_ENTRY + learner.encode(), 3, 1)
    member.receive("n2", AppendEntries(1, 3, 2, 1, (entry,)))
    assert (member.member.status.votes, member.member.status.standing) == (False, "learner")
    member.forget()
    member.pass_time(5.0)
    assert member.sent(RequestPreVote) == []
    member.receive("n3", RequestPreVote(2, 3, 1))
    assert member.sent(PreVote, "n3") == [PreVote(2)]


def test_only_voters_are_asked_for_votes_and_counted(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    known = ClusterConfig(
        (
            ClusterMember("n1"),
            ClusterMember("n2"),
            ClusterMember("n3"),
            ClusterMember("n4", votes=False),
        ),
        1,
        3,
    )
    member.receive("n2", AppendEntries(1, 3, 2, 1, (Entry(CONFIG_ENTRY + known.encode(), 3, 1),)))
    member.forget()
    member.pass_time(3.0)
    asked = {peer for peer, what in member.network.sent if isinstance(what, RequestPreVote)}
    assert asked == {"n2", "n3"}
    term = member.sent(RequestPreVote)[-1].term
    member.receive("n4", PreVote(term))
    member.receive("n4", Vote(term))
    assert not member.member.raft.is_leader


def test_an_installed_snapshot_sets_the_configuration(lone: MakeLone) -> None:
    member = leader(lone)
    config = member.member.status.configuration
    assert member.machine.state.cluster_config == config
    assert member.machine.state.clock.members == config.voters


# ------------------------------------------------------------------ who calls


def test_a_member_that_lacks_entries_which_it_acknowledged_is_rejected(lone: MakeLone) -> None:
    member = leader(lone)
    acknowledge(member, "n2")
    end = member.member.raft.commit_index
    assert greets(member, "n2", last_index=end - 1) == Rejected(RejectReason.OTHER_START)
    assert isinstance(greets(member, "n2", last_index=end), Welcome)


def test_peer_addresses_come_from_the_configuration_the_settings_and_handshakes(
    lone: MakeLone,
) -> None:
    member = leader(lone)
    greets(member, "n4", config_number=99)  # a peer that knows a newer config may be a member
    whom = member.member.handshake.peers_to_dial()
    assert whom is not None
    assert whom["n2"] == ("localhost:1", "n2:7")
    assert whom["n4"] == ("n4:7",)
    assert member.member.handshake.peers_to_dial() is None  # nothing new


def test_members_cannot_change_before_the_oldest_served_format_is_enabled(lone: MakeLone) -> None:
    member = lone()
    member.lead()
    reply = AppendReply(member.member.raft.term, member.log[-1].index + 1, True, False)
    with patch.object(membership.ConfigChanges, "tick"):
        member.receive("n2", reply)
        (result,) = ask(member, member.member.status.configuration.without("n3"), forced=True)
    assert isinstance(result, Dropped)
    assert configs_in(member) == []


def test_a_proposed_configuration_cannot_raise_the_format(lone: MakeLone) -> None:
    member = leader(lone)
    (result,) = ask(member, member.member.status.configuration.with_format(LATEST_FORMAT + 1))
    assert isinstance(result, Dropped)
    assert len(configs_in(member)) == 1


def test_a_cluster_that_starts_in_the_latest_format_logs_its_initial_configuration(
    lone: MakeLone,
) -> None:
    member = lone()
    member.membership.save_config(replace(member.membership.config, format=LATEST_FORMAT))
    member.reopen()
    member.lead()
    acknowledge(member, "n2")
    assert [(config.number, config.format) for config in configs_in(member)] == [(1, LATEST_FORMAT)]


def test_a_valid_next_change_is_refused_until_the_previous_one_is_applied(lone: MakeLone) -> None:
    member = leader(lone)
    first = member.member.status.configuration.with_member(ClusterMember("n4"))
    second = first.with_member(ClusterMember("n5"))
    ask(member, first)
    ask(member, second)
    assert configs_in(member)[-1] == first
    acknowledge(member, "n2")
    ask(member, second)
    assert configs_in(member)[-1] == second


def test_a_change_of_two_voters_is_refused_even_if_forced(lone: MakeLone) -> None:
    member = leader(lone)
    current = member.member.status.configuration
    alone = replace(current, members=current.members[:1], number=current.number + 1)
    (result,) = ask(member, alone, forced=True)
    assert isinstance(result, Dropped)
    assert voters(member) == ["n1", "n2", "n3"]


def leader_with_learner(lone: MakeLone) -> Lone:
    """Return a leader that has committed the addition of n4, and has not heard from it."""
    member = leader(lone)
    ask(member, member.member.status.configuration.with_member(ClusterMember("n4", "n4:1")))
    acknowledge(member, "n2", "n3")
    member.member.connected("n4")
    return member


def test_a_learner_that_lags_too_far_is_not_promoted(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(membership, "MAX_LEARNER_LAG", 1)
    member = leader_with_learner(lone)
    commit_index = member.member.raft.commit_index
    member.receive("n4", AppendReply(1, commit_index - 1, success=True, reset=False))
    assert "n4" not in voters(member)
    member.receive("n4", AppendReply(1, commit_index, success=True, reset=False))
    assert "n4" in voters(member)


def test_a_learner_that_is_disconnected_is_not_promoted(lone: MakeLone) -> None:
    member = leader_with_learner(lone)
    member.member.disconnected("n4")
    acknowledge(member, "n4")
    assert "n4" not in voters(member)


def test_a_learner_ignores_a_request_to_take_over(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    config = member.roster.with_format(3).with_member(ClusterMember("n1", votes=False))
    member.receive("n2", AppendEntries(1, 3, 2, 1, (Entry(CONFIG_ENTRY + config.encode(), 3, 1),)))
    member.receive("n2", TimeoutNow(1))
    assert not member.member.raft.transfer_requested


def test_a_wiped_disk_is_rejected_as_another_disk_and_not_as_an_older_copy(lone: MakeLone) -> None:
    member = leader(lone)
    acknowledge(member, "n2")
    answer = greets(member, "n2", incarnation=b"w" * 16, last_index=0)
    assert answer == Rejected(RejectReason.OTHER_INCARNATION)


def test_a_leader_ignores_an_acknowledgement_from_a_node_that_is_no_member(lone: MakeLone) -> None:
    member = leader(lone)
    acknowledge(member, "n9")
    member.member.send_commit("n9")
    assert member.member.raft.match_index("n9") == 0
    assert member.sent(AppendEntries, "n9") == []
