"""Elections from their announcement to their deletion, and the time between."""

from collections import Counter
from contextlib import nullcontext, suppress
from datetime import timedelta

from lifecycle.bylaws import RULES, CumulativeWriteIns, WriteIns
from lifecycle.choices import NothingToDoError
from lifecycle.installation import RefusedError, wait_until
from lifecycle.model import (
    CANDIDATES,
    GROUPS,
    GUESTS,
    MIN_BALLOTS,
    MOTION,
    PAPER_DAYS,
    Election,
    personal_ballots,
)
from lifecycle.officers.command_line import CommandLine
from lifecycle.results import check_mail
from lifecycle.steps.mail import invite
from lifecycle.steps.paper import count_papers, mark_some
from lifecycle.steps.write_ins import perhaps_review

MAX_OPEN = 3
"""No further election is announced while so many are open."""
_ENDED = "awaiting", "closed", "published"


def choose_groups(world, choose):
    """Return the groups of members that vote in an election or a meeting."""
    has_youth = any(member.group == "youth" for member in world.club.members)
    if has_youth and choose.chance("all groups", 0.6):
        return GROUPS
    return ("members",)


def evening_of(day):
    return day.replace(hour=20, minute=0, second=0, microsecond=0)


def draft(world, choose, kind, **terms):
    """Return the model of a new election or vote. `terms` has the fields that are settled."""
    counts_every_ballot = (
        kind == "trustees" and terms["weighted"] and choose.chance("every ballot", 0.3)
    )
    name = f"vote{choose.key:0>5}"
    choices = choose.pick("question", [MOTION, CANDIDATES])
    if world.club.has_bylaws and choose.chance("bylaws", 0.9):
        choices = CANDIDATES
        terms["rule"] = choose.pick("rule", RULES)
        if choose.chance("write-ins", 0.4):
            is_cumulative = choose.chance("several votes for a name", 0.3)
            terms["rule"] = CumulativeWriteIns() if is_cumulative else WriteIns()
    meeting = terms.get("meeting")
    if world.club.has_electorates:
        terms["has_electorate"] = True
        terms["officers_see_voters"] = (
            kind == "secret" and not meeting and choose.chance("sees voters", 0.7)
        )
    if world.club.has_offline_votes:
        if meeting:
            terms["paper_days"] = 1 if meeting.takes_paper else 0
        elif choose.chance("paper", 0.8):
            terms["paper_days"] = PAPER_DAYS
    return Election(
        id=name,
        name=name,
        kind=kind,
        choices=choices,
        counts_every_ballot=counts_every_ballot,
        style=world.notation.style,
        **terms,
    )


def describe(election):
    """Return an election's terms, as a line of the story."""
    terms = [
        election.kind,
        f"for named {list(election.fixed)}"
        if election.is_named
        else f"for {' and '.join(election.groups)}",
        "by weight" if election.weighted else "one vote each",
    ]
    if election.counts_every_ballot:
        terms.append("every ballot counts")
    if election.paper_days:
        terms.append("with paper")
    if election.is_roll_call:
        terms.append("a roll call")
    if election.closes_when_all_voted:
        terms.append("until all have voted")
    if election.rule:
        terms.append(str(election.rule))
    return f"{election}: {', '.join(terms)}"


def _elections_at(world, *stages):
    """Return the elections outside meetings that are at one of these stages."""
    return [
        election
        for election in world.club.elections
        if election.stage in stages and not election.meeting and not election.is_deleted
    ]


def announce(world, choose):
    """Try to announce an election of any kind, and begin its voting."""
    club = world.club
    groups = choose_groups(world, choose)
    if len(club.open_elections) >= MAX_OPEN:
        raise NothingToDoError
    is_committee = club.has_committees and choose.chance("committee", 0.85)
    kind = "plain" if is_committee else _choose_kind(choose)
    days = choose.pick("days", [7, 30])
    ends = evening_of(world.now + timedelta(days=days))
    weighted = club.has_weights(groups) and choose.chance("weighted", 0.6)
    election = draft(world, choose, kind, groups=groups, weighted=weighted, ends=ends)
    if election.is_sealed or election.has_electorate:
        election.fixed = personal_ballots(club.members, groups)
    if is_committee:
        _draw_committee_settings(club, choose, election)
    world.log(describe(election))
    if world.attempt(world.officer.announce, election, allowed=election.can_open):
        begin_voting(world, choose, election)


def announce_among_directors(world, choose):
    """Try to announce a secret ballot for some named members, and begin its voting."""
    club = world.club
    directors = choose.shuffled("directors", club.members)[:7]
    kind = choose.pick("kind", ["secret", "trustees"])
    weighted = club.has_weights(GROUPS) and choose.chance("weighted")
    ends = evening_of(world.now + timedelta(days=7))
    election = draft(world, choose, kind, groups=(), weighted=weighted, ends=ends, is_named=True)
    election.fixed = personal_ballots(directors, GROUPS)
    world.log(describe(election))
    if world.attempt(world.officer.announce, election, allowed=election.can_open):
        begin_voting(world, choose, election)


def announce_plain(world, choose, **terms):
    """Announce and invite to an ordinary election of candidates, in which nobody votes yet."""
    club = world.club
    name = f"vote{choose.key:0>5}"
    election = Election(
        id=name,
        name=name,
        kind="plain",
        choices=CANDIDATES,
        groups=choose_groups(world, choose),
        weighted=False,
        counts_every_ballot=False,
        ends=evening_of(world.now + timedelta(days=7)),
        has_electorate=club.has_electorates,
        **terms,
    )
    if election.has_electorate:
        election.fixed = personal_ballots(club.members, election.groups)
    world.log(describe(election))
    world.officer.announce(election)
    club.elections.append(election)
    invite(world, choose, election)
    return election


def cast_for(world, election, person, choice):
    """Let a person cast all their ballots for this choice."""
    voter = world.post.voter_in(person, election)
    uncast = election.uncast(person)
    counted = sum(cast() for cast in voter.fill_in(election, choice))
    assert counted == len(uncast), f"{person} casts {counted} ballots in {election}"
    for member, weight in uncast.items():
        election.ballots[member] = choice, weight


def _draw_committee_settings(club, choose, election):
    """Give an ordinary election named voters, a roll call and an early close, each by chance."""
    election.is_roll_call = choose.chance("roll call", 0.7)
    if choose.chance("until all have voted", 0.7):
        election.closes_when_all_voted = True
        election.paper_days = 0
    if choose.chance("named", 0.8):
        named = choose.shuffled("directors", club.members)[: choose.pick("size", [2, 3, 5])]
        election.is_named = True
        election.groups = ()
        election.fixed = personal_ballots(named, GROUPS)


def _choose_kind(choose):
    if choose.chance("plain", 0.4):
        return "plain"
    if choose.chance("secret", 0.7):
        return "secret"
    return "trustees"


def begin_voting(world, choose, election):
    """Note an announced election, back up its key, invite, and let the first members vote."""
    world.club.elections.append(election)
    if election.kind == "secret":
        _back_up_key(world, election)
    invite(world, choose, election)
    turn_out(world, choose, election, 0.35)


def _back_up_key(world, election):
    """Save an encrypted copy where the key was made. A command's key has no passphrase itself."""
    copy = world.kept_file(election, "key")
    if world.kept_file(election, "words").exists():
        backup = world.installation.browser.get("/secret/backup", params={"name": election.name})
        copy.write_bytes(backup.raise_for_status().content)
        return
    file = world.installation.folder / f"{election.name}.toml"
    saved = world.installation.run_json("election", "announce", file, f"--backup={copy}")
    world.kept_file(election, "copy-words").write_text(saved["passphrase"])


def turn_out(world, choose, election, share):
    """Let a share of all members try to vote, entitled or not. Some try in two tabs."""
    if election.paper_days and choose.chance("somebody asks for paper", 0.8):
        mark_some(world, choose, election, 0.15)
    guests = election.meeting.guests if election.meeting else []
    descriptions = []
    for person in world.club.people + guests:
        personal = choose.about(f"{election.id}/{person.id}")
        voter = world.post.voter_in(person, election)
        if election.has_electorate and personal.chance("old link", 0.15):
            _try_another_code(world, election, person)
        if voter is not None and personal.chance("votes", share):
            descriptions += _cast_ballots(personal, election, person, voter)
        if election.stage == "open" and election.all_voted:
            world.log(f"everybody has voted in {election}")
            election.end_voting(world.now)
    world.log(f"ballots in {election}: {', '.join(sorted(descriptions)) or 'none'}")


def _cast_ballots(choose, election, person, voter):
    """Let a person cast all that they are offered. Return a description of each counted ballot."""
    choice, other_choice, *_ = choose.shuffled("choice", election.answers)
    uncast = election.uncast(person)
    if election.rule and uncast and not election.is_sealed and choose.chance("too much", 0.3):
        assert not voter.can_cast(election, election.rule.excess), f"{person} exceeds the limit"
    ballots = voter.fill_in(election, choice)
    second_tab = voter.fill_in(election, other_choice) if choose.chance("twice", 0.15) else []
    counted = sum(cast() for cast in ballots)
    assert counted == len(uncast), (
        f"{person} has {len(uncast)} ballots in {election}, and cast {counted}"
    )
    for member, weight in uncast.items():
        election.ballots[member] = choice, weight
    if second_tab:
        assert not any(cast() for cast in second_tab), f"{person} votes twice in {election}"
        assert sum(cast() for cast in ballots) == counted, "a repeated ballot gets another answer"
    by_guest = " by a guest" if person.group == GUESTS else ""
    return [f"{choice} x{weight}{by_guest}" for weight in uncast.values()]


def _try_another_code(world, election, person):
    """Check that a person's latest code for another occasion casts no ballot here."""
    occasion = election.meeting or election
    other_browsers = [
        voter
        for voter in world.post.voters.values()
        if voter.owner == person.id and occasion.name not in voter.links
    ]
    if not other_browsers:
        return
    voter = other_browsers[-1]
    if voter.offered() is not None:
        ballots = voter.fill_in(election, election.answers[0])
        assert not any(cast() for cast in ballots), f"another code of {person} votes in {election}"


def vote(world, choose):
    """About half of the members try to vote in an open election."""
    turn_out(world, choose, choose.pick("which", world.club.open_elections), 0.5)


def extend(world, choose):
    """Extend an open election. If there is none, try one that has ended."""
    election = choose.pick("which", _elections_at(world, "open") or _elections_at(world, *_ENDED))
    ends = evening_of(max(election.ends, world.now)) + timedelta(days=100)
    world.log(f"{election} until {ends:%F}")
    if world.attempt(world.officer.extend, election, ends, allowed=election.stage == "open"):
        election.ends = ends
        if election.has_electorate:
            world.officer.mail(election, "extension")
            readers = [person for person, _ in world.post.deliver()]
            expected = world.post.online_voters(election)
            assert Counter(readers) == Counter(expected), f"{readers} hear of more time"


def close(world, choose):
    _close(world, choose, choose.pick("which", _elections_at(world, "open")))


def _close(world, choose, election):
    """Close an election, while somebody still has a ballot on their screen."""
    share = 1 if choose.chance("everybody", 0.2) else 0.25
    turn_out(world, choose, election, share)
    if election.all_voted:
        world.settle()
        return
    late_members = [member for member in world.club.members if election.uncast(member)]
    ballots = []
    if late_members:
        voter = world.post.voter_in(late_members[0], election)
        ballots = voter.fill_in(election, election.answers[0])
    if not election.meeting:
        world.officer.close(election)
    elif len(election.ballots) < MIN_BALLOTS:  # the desk may object, and a script is only warned
        with suppress(RefusedError) if election.has_too_few_to_open else nullcontext():
            CommandLine(world).close_vote(election)
    else:
        world.officer.close_vote(election)
    election.end_voting(world.now)
    is_counted = election.meeting and not election.has_too_few_to_open  # closing it does that
    if is_counted and election.stage == "closed":
        election.stage = "published"
    assert not any(cast() for cast in ballots), f"{election} takes a ballot after its end"
    world.settle()


def uncounted(world):
    """Return the elections and votes that have no result yet, and are not annulled."""
    return [
        election
        for election in world.club.elections
        if election.stage in {"open", "awaiting", "closed"}
    ]


def count(world, choose):
    """Bring an election to its result, and perhaps mail that."""
    election = choose.pick("which", uncounted(world))
    bring_to_result(world, choose, election)
    if (
        election.meeting
        or election.stage == "annulled"
        or not choose.chance("mail the result", 0.4)
    ):
        return
    if election.awaits_review:
        with suppress(RefusedError):
            world.officer.mail(election, "results")
        assert not world.post.deliver(), f"the result of {election} is mailed before its review"
        return
    world.officer.mail(election, "results")
    check_mail(world, election, world.post.deliver())


def bring_to_result(world, choose, election):
    """Take an election through all stages that it still needs for a published result."""
    if election.stage == "open":
        _close(world, choose, election)
    if election.stage == "awaiting" and election.marks and not election.meeting:
        _perhaps_miss_deadline(world, choose, election)
    if election.stage == "awaiting":
        count_papers(world, choose, election)
        if not (election.meeting and election.is_sealed):  # the desk opens that by itself
            world.settle()
    if election.stage == "closed" and election.has_too_few_to_open:
        _annul_unopened(world, election)
        return
    if election.stage == "closed":
        _open_and_publish(world, election)
    outcomes = " or ".join(sorted(election.outcomes()))
    world.log(f"{election} should be {outcomes}, by {election.count()}")
    perhaps_review(world, choose, election)


def _annul_unopened(world, election):
    world.log(f"{election} has too few ballots to be opened")
    if not election.meeting:
        wait_until(lambda: world.sealed_stage(election) == "OPENING", "its ballots are listed")
        with suppress(RefusedError):  # the desk has no button for it
            world.officer.open_ballots(election)
        assert world.sealed_stage(election) == "OPENING", f"{election} was opened"
    CommandLine(world).annul(election)
    world.club.annul(election)
    world.settle()


def _open_and_publish(world, election):
    if election.meeting:
        world.officer.close_vote(election)
    elif election.kind == "secret":
        world.officer.open_ballots(election)
    else:
        votes, _ = election.count()
        has_ballots_to_open = any(votes.values()) or election.void or election.spellings
        if has_ballots_to_open:
            world.officer.carry_to_trustees(election)
        wait_until(lambda: world.sealed_stage(election) == "COUNTED", f"{election} is counted")
        world.officer.publish(election)
    election.stage = "published"
    world.settle()


def _perhaps_miss_deadline(world, choose, election):
    if choose.chance(f"tellers forget {election}", 0.2) and _days_left(world) > PAPER_DAYS:
        world.log(f"nobody counts the {len(election.marks)} envelopes of {election}")
        _wait(world, choose, PAPER_DAYS + 1)


def confirm(world, choose):
    """Try to make a sealed election's result final. It must be published, and await no review."""
    sealed = [election for election in _elections_at(world, *_ENDED) if election.is_sealed]
    election = choose.pick("which", sealed)
    world.log(f"{election}")
    perhaps_review(world, choose, election)
    allowed = election.stage == "published" and not election.awaits_review
    if world.attempt(world.officer.confirm, election, allowed=allowed):
        election.stage = "final"


def annul(world, choose):
    """Try to annul an election. A final one must stay."""
    election = choose.pick("which", _elections_at(world, "open", "awaiting", "closed", "final"))
    world.log(f"{election}")
    if world.attempt(world.officer.annul, election, allowed=election.stage != "final"):
        world.club.annul(election)


def delete(world, choose):
    """Try to delete an election. Usually it is one that the rules allow to be deleted."""
    club = world.club
    candidates = [election for election in club.elections if not election.is_deleted]
    deletable = [election for election in candidates if club.allows_deletion(election)]
    if deletable and choose.chance("careful", 0.8):
        candidates = deletable
    election = choose.pick("which", candidates)
    world.log(f"{election}")
    if world.attempt(world.officer.delete, election, allowed=club.allows_deletion(election)):
        election.is_deleted = True


def _days_left(world):
    return (world.last_day - world.now).days


def pass_time(world, choose):
    """Let days pass, but not beyond the story's last day."""
    possible = [days for days in (10, 90, 360, 365) if days <= _days_left(world)]
    _wait(world, choose, choose.pick("days", possible))


def _wait(world, choose, days):
    """Move the clock, and count a meeting's secret vote that has ended meanwhile."""
    world.log(f"{days} days")
    world.clock.shift(timedelta(days=days))
    world.club.pass_time(world.now)
    wait_until(world.installation.is_ready, "the node trusts its clock")
    world.settle()
    for election in world.club.elections:
        if election.meeting and election.stage == "closed":
            bring_to_result(world, choose, election)
