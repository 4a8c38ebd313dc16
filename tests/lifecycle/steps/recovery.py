"""Backups, the loss of the machine, and the story's end."""

import os
import shutil
from collections import Counter
from copy import deepcopy
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.model import GROUPS, Election, personal_ballots
from lifecycle.officers.desk import Desk
from lifecycle.steps.elections import begin_voting, bring_to_result, describe, turn_out, uncounted
from lifecycle.steps.mail import catch_up
from lifecycle.steps.meetings import end_meeting
from lifecycle.steps.paper import mark_again
from quorate_office.i18n import format_time
from quorate_operations.backups.target import ENVIRONMENT
from support.services.mail_server import text_of
from support.services.off_site import webdav_server

NOTICE = "The servers were restored to the state of"
MORE_TIME = timedelta(days=2)


def back_up(world, _choose):
    """Make a backup, and keep a copy of the model as it is now."""
    backup = world.installation.run_json(
        "backups", "run", world.scratch / "backups", "--once", "--desk-folder=."
    )
    world.backup = backup["file"], deepcopy((world.club, world.entries))
    world.invariants.check_backup(backup["file"])


def back_up_off_site(world, choose):
    """Back up to a WebDAV server, and lose the backups on the machine itself."""
    os.environ[ENVIRONMENT] = world.enter_context(webdav_server(world.scratch / "target")).url
    back_up(world, choose)
    shutil.rmtree(world.scratch / "backups")
    _, snapshot = world.backup
    world.backup = "off-site", snapshot


def restore_with_more_time(world, choose):
    """Restore, and give the open plain elections at least `MORE_TIME`."""
    restore(world, choose, f"--more-time={MORE_TIME.days}d")


def restore_and_reopen(world, choose):
    """Restore, and reopen the elections that are held."""
    restore(world, choose, reopens=True)


def restore(world, choose, *options, reopens=False):
    """Lose the whole installation, and restore the latest backup. The model goes back with it.

    Held elections are published, unless the officer `reopens` them or they await papers.
    """
    if not world.backup or choose.chance("just backed up", 0.3):
        world.log("a backup was made just before")
        back_up(world, choose)
    file, snapshot = world.backup
    lost_elections = {election.id: election for election in world.club.elections}
    replace_installation(world, file, options)
    world.club, world.entries = deepcopy(snapshot)
    world.club.restore(world.now, _open_until(world) if options else None)
    assert NOTICE in world.installation.browser.get("/").text, (
        "the desk does not report the restore"
    )
    world.lost_keys |= {election.name for election in world.club.elections}
    world.invariants.check()
    _resume_sealed_elections(world, lost_elections)
    Desk(world).settle_restore()
    assert NOTICE not in world.installation.browser.get("/").text, "the notice stays"
    held = [election for election in world.club.elections if election.stage == "held"]
    for election in held:
        _release(world, election, reopens=reopens)
    catch_up(world, choose)
    mark_again(world, lost_elections)


def _release(world, election, *, reopens):
    """Check that a held election has no result, and then reopen or publish it."""
    client = world.installation.client
    assert not client.get_results(election.name).result, f"the held {election} has a result"
    page = world.read_site(f"/result?name={election.name}", election)
    awaits_paper = client.get_election(election.name).paper.awaited
    assert awaits_paper or b"There is no result yet" in page, f"the site shows the held {election}"
    if awaits_paper or (reopens and not election.meeting):
        election.ends = world.now.replace(second=0, microsecond=0) + MORE_TIME
        world.log(f"the held {election} is reopened")
        world.post.deliver()
        Desk(world).reopen(election, election.ends)
        election.stage = "open"
        election.needs_making_up = False
        _check_restore_mail(world, election)
    else:
        world.log(f"the held {election} is published")
        world.officer.publish(election)
        election.publish_held(world.club.members)
    world.settle()


def replace_installation(world, backup_file, options):
    """Lose the whole installation, and start a new one from a backup."""
    lost = world.installation
    lost.close()
    restored = world.new_installation()
    world.installation = restored
    key = lost.cluster / "backup.key"
    restored.start(
        "restore", f"--key={key}", f"--desk-folder={restored.folder}", *options, backup_file
    )
    shutil.rmtree(lost.folder)
    if world.is_shared:
        status = restored.run_json("desk", "status")
        assert status["state"] == "restored", "the restored office is in service"
        restored.run("desk", "resume")


def _resume_sealed_elections(world, lost_elections):
    """Resume those that a restore holds. A saved record brings back a stage after the backup."""
    held = [
        election
        for election in world.club.elections
        if election.is_sealed and election.stage in {"closed", "published"}
    ]
    if not held:
        return
    advanced = [
        election for election in held if lost_elections[election.id].progress != election.progress
    ]
    world.log(f"resume {held}, with the saved records of {advanced}")
    records = []
    reopened = []
    for election in advanced:
        progress = lost_elections[election.id].progress
        record = world.kept_file(election, f"{progress}.qrecord")
        full_record = world.kept_file(election, f"{progress}.full.qrecord")
        needs_votes = full_record.exists() and world.sealed_stage(election) == "OPENING"
        if needs_votes and world.kept_file(election, "key").exists():
            world.log(f"the key opens the members' copy of {election} again")
            reopened.append((election, record))
        else:
            records.append(full_record if needs_votes else record)
    world.officer.resume(records, reopened)
    for election in advanced:
        election.stage = lost_elections[election.id].stage
        election.announced = lost_elections[election.id].announced
        election.is_reviewed = lost_elections[election.id].is_reviewed


def _open_until(world):
    """Return the end that the restore has set, which is a whole minute."""
    actions = world.installation.client.read_audit_log().actions
    extensions = [action for action in actions if action.what == "extend"]
    ends_us = extensions[-1].object["ends"]
    ends = datetime.fromtimestamp(ends_us / 1e6, UTC)
    assert abs(ends - world.now - MORE_TIME) < timedelta(minutes=2), f"voting ends at {ends}"
    return ends


def make_up(world, choose):
    """Do what the desk asks for after a restore. Then everybody votes who can."""
    affected = [election for election in world.club.elections if election.needs_making_up]
    if not affected:
        raise NothingToDoError
    for election in affected:
        if election.stage == "open":
            _extend_and_inform(world, choose, election)
        else:
            _hold_again(world, choose, election)
        election.needs_making_up = False


def _extend_and_inform(world, choose, election):
    """Extend an open election, and mail its voters that ballots were lost."""
    election.ends = election.ends.replace(second=0, microsecond=0) + timedelta(days=1)
    world.log(f"{election} gets a day more, and its members are told")
    world.officer.extend(election, election.ends)
    world.post.deliver()
    for _ in range(2):  # the second time must mail nobody
        world.officer.mail(election, "restore")
    _check_restore_mail(world, election)
    turn_out(world, choose, election, 1)


def _check_restore_mail(world, election):
    """Check that each voter has just been told once of the loss, and of the end."""
    mails = world.post.deliver()
    readers = [person for person, _ in mails]
    expected = world.post.online_voters(election)
    assert Counter(readers) == Counter(expected), f"not just {expected} are told once"
    for person, mail in mails:
        if person.language:
            assert format_time(election.ends, person.language) in text_of(mail), "another end"
            continue
        assert "were lost" in text_of(mail), "the mail hides the loss"
        assert f"{election.ends.day} {election.ends:%B %Y, %H:%M}" in text_of(mail), "another end"


def _hold_again(world, choose, first):
    """Hold an election again under the same rules, since it has ended without the lost ballots."""
    client = world.installation.client
    club = world.club
    if not first.is_sealed:
        page = world.installation.browser.get("/election", params={"name": first.name}).text
        warning = "The result may be wrong"
        if client.get_election(first.name).incomplete:
            warning = "Published without the lost ballots"
        assert warning in page, f"the result of {first} passes for a normal one"
        result = world.read_site(f"/result?name={first.name}", first)
        assert "were restored" in str(result), f"the result of {first} does not state the restore"
    name = f"Repeat: {first.name}" if first.is_sealed else f"repeat-{first.name}"
    repeat = Election(
        id=name,
        name=name,
        kind=first.kind,
        choices=first.choices,
        rule=first.rule,
        groups=first.groups,
        weighted=first.weighted,
        counts_every_ballot=first.opens_rare_weights,
        ends=first.ends,
        has_electorate=first.has_electorate,
        officers_see_voters=first.officers_see_voters,
        paper_days=first.paper_days,
        is_named=first.is_named,
        is_roll_call=first.is_roll_call,
        closes_when_all_voted=first.closes_when_all_voted,
    )
    if first.is_named:
        remaining = [member for member in club.members if member in first.fixed]
        repeat.fixed = personal_ballots(remaining, GROUPS)
    elif first.fixed is not None:
        repeat.fixed = personal_ballots(club.members, first.groups)
    world.log(f"held again as {describe(repeat)}")
    Desk(world).hold_again(first, repeat)
    before = client.get_election_details(first.name)
    after = client.get_election_details(repeat.name)
    assert _rules_of(after.definition) == _rules_of(before.definition), "other rules"
    repeat.ends = after.election.end_time.ToDatetime(UTC)
    assert repeat.ends.time() == first.ends.time(), "it ends at another time of day"
    assert repeat.ends > world.now + timedelta(days=1), "it ends too soon"
    preview = world.installation.browser.get("/mail", params={"election": name}).text
    assert "so we are holding it again" in preview, "the invitation gives no reason"
    begin_voting(world, choose, repeat)


def _rules_of(definition):
    """Return a definition without the title and the times, which a repeat has of its own."""
    return replace(definition, title="", opens_us=0, ends_us=1)


def wind_up(world, choose):
    """Count all that is left, so that every acknowledged ballot is looked for."""
    if world.club.meeting:
        end_meeting(world, choose)
    for election in uncounted(world):
        bring_to_result(world, choose, election)
