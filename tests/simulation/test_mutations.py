"""Every mutation is caught: by the simulator, or else by a unit test.

The mutations that the gate plants have their tests beside those of their guards.
"""

import inspect
import re
import traceback
from pathlib import Path

import pytest

from chaos.broken_node import BROKEN
from simulation import nemesis
from simulation.members import Operator
from simulation.mutation import always
from simulation.run import MUTATIONS, judge
from unit.replication.raft import (
    test_compaction,
    test_leader_election,
    test_log_replication,
    test_membership,
    test_membership_catch_up,
    test_proposals,
    test_pysyncobj_fixes,
)
from unit.replication.state.commands import test_withdrawals
from unit.replication.storage import test_identity, test_wal, test_wal_recovery

TESTS = Path(__file__).parents[1]
SEEDS = 10
"""Tried for each mutation, because a change of the workloads changes what a seed does."""

# The kinds of fault that expose it soon, the nodes, a seed that finds it, and the symptom.
SIMULATED = {
    "ack-before-sync": ("lose_a_copy", 3, 3, "lost on|applied another entry|contradicts entry"),
    "leader-counts-itself-before-sync": ("lose_a_copy", 3, 1, "applied another entry"),
    "no-folder-sync": ("crash_all", 3, 1, "keeps ballots of"),
    "snapshot-not-synced": ("crash_all crash_one", 3, 1, "snapshot is damaged"),
    "torn-tail-kept": ("crash_many_at_disk_operation fill_disk", 3, 2, "journal-.* is damaged"),
    "late-ballot-kept": ("change_weather", 3, 1, "keeps ballots of"),
    "read-without-confirmation": ("cut_leader_off", 3, 1, "stale read"),
    "read-in-unproven-term": ("crash_all crash_many", 3, 1, "stale read"),
    "changes-overlap": ("hurry", 3, 4, "before the one before it was committed"),
    "change-in-unproven-term": ("hurry", 3, 4, "before an entry of its own term"),
    "change-without-majority": ("hurry crash_one", 3, 4, "reaches no majority"),
    "stopping-member-campaigns": ("stop_some", 3, 1, "while it was stopping"),
    "format-unasked": ("crash_one", 3, 1, "an older program was sent a config"),
    "removed-stay-welcome": ("remove crash_one", 5, 1, "who is no member"),
}

# These need rarer coincidences than a few seeds produce. The test, and the assertion that fails.
UNIT_TESTED = {
    "commit-unproven": (
        test_pysyncobj_fixes.test_a_message_commits_only_what_it_proved,
        "commit_index == 2",
    ),
    "ack-unproven": (
        test_pysyncobj_fixes.test_an_acknowledgement_claims_only_what_its_message_proved,
        "sent(AppendReply)",
    ),
    "ack-of-any-term": (
        test_pysyncobj_fixes.test_an_acknowledgement_of_an_older_term_does_not_count,
        "match_index",
    ),
    "match-not-forgotten": (
        test_pysyncobj_fixes.test_a_peers_match_index_is_reset_when_it_reconnects,
        "match_index",
    ),
    "proposal-of-any-term": (
        test_proposals.test_a_forwarded_proposal_of_another_term_is_refused,
        "len(member.log) == before",
    ),
    "older-snapshot-installed": (
        test_compaction.test_an_overtaken_snapshot_leaves_the_state_as_it_is,
        "== before",
    ),
    "vote-before-sync": (
        test_log_replication.test_a_vote_is_granted_after_it_is_synced,
        "unsynced_when_sent == []",
    ),
    "vote-not-persisted": (
        test_leader_election.test_a_member_votes_once_in_a_term_also_after_a_restart,
        "sent(Vote) == []",
    ),
    "vote-counts-twice": (
        test_leader_election.test_a_repeated_vote_counts_once,
        "not member.member.raft.is_leader",
    ),
    "late-vote-unconfirmed": (
        test_leader_election.test_a_vote_that_comes_when_its_candidacy_is_long_over_does_not_count,
        "not member.member.raft.is_leader",
    ),
    "no-pre-vote": (
        test_leader_election.test_a_partitioned_member_sends_pre_votes_and_keeps_its_term,
        "term == 1",
    ),
    "config-in-effect-when-applied": (
        test_membership.test_a_configuration_sets_the_quorum_once_it_is_appended,
        "voters(member)",
    ),
    "dropped-config-stays": (
        test_membership.test_a_configuration_that_is_dropped_from_the_log_was_never_in_effect,
        'members(member) == ["n1", "n2", "n3"]',
    ),
    "replaced-counts-too-early": (
        test_membership_catch_up.test_a_new_disk_waits_until_old_candidates_have_given_up,
        "sent(RequestReadIndex) == []",
    ),
    "replaced-counts-at-once": (
        test_identity.test_welcomes_do_not_make_a_replaced_disk_count,
        "not own.counts",
    ),
    "empty-disk-counts": (
        test_identity.test_an_empty_disk_counts_once_every_other_member_has_welcomed_it,
        "not own.counts",
    ),
    "no-sync-at-start": (
        test_wal.test_data_read_at_start_is_synced_before_it_is_relied_on,
        "inode.synced",
    ),
    "damage-ignored": (
        test_wal_recovery.test_a_hole_before_a_later_write_is_corruption,
        "pytest.raises(WalError)",
    ),
    "withdrawn-comes-back": (
        test_withdrawals.test_a_withdrawn_election_does_not_come_back_with_the_request_that_created_it,
        "ELECTION_WITHDRAWN",
    ),
}

# The fixtures of those tests.
disk, folder = test_wal.disk, test_identity.folder
machine, make_snapshot = test_withdrawals.machine, test_compaction.make_snapshot


@pytest.mark.parametrize(("package", "names"), [("simulation", MUTATIONS), ("chaos", BROKEN)])
def test_every_mutation_is_named_by_a_test(package, names) -> None:
    tests = "".join(file.read_text("utf-8") for file in (TESTS / package).glob("test_*.py"))
    assert [name for name in names if f'"{name}"' not in tests] == []


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.mutation
@pytest.mark.timeout(600)
@pytest.mark.parametrize("mutation", SIMULATED)
def test_the_simulator_finds_a_missing_guard(monkeypatch, mutation) -> None:
    names, nodes, first, symptom = SIMULATED[mutation]
    kinds, member_changes = nemesis.kinds, nemesis.member_changes

    def chosen(injector, restarts):
        every = (*kinds(injector, restarts), *member_changes(Operator(injector)))
        by_name = {kind.__name__: kind for kind in every}
        return [by_name[name] for name in names.split()] * 12

    monkeypatch.setattr(nemesis, "kinds", chosen)
    monkeypatch.setattr(nemesis, "member_changes", always([]))
    runs = (judge((seed, nodes), mutation, until=symptom) for seed in range(first, first + SEEDS))
    assert any(re.search(symptom, violation) for run in runs for violation in run.violations)


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.mutation
@pytest.mark.parametrize("mutation", UNIT_TESTED)
def test_a_unit_test_finds_a_missing_guard(request, mutation) -> None:
    test, assertion = UNIT_TESTED[mutation]
    fixtures = [request.getfixturevalue(name) for name in inspect.signature(test).parameters]
    failures = (AssertionError, pytest.fail.Exception)
    with MUTATIONS[mutation].off(), pytest.raises(failures) as failure:
        test(*fixtures)
    _, in_the_test, *_ = traceback.extract_tb(failure.tb)
    assert assertion in in_the_test.line
