"""Backups, the loss of the machine, and the story's end."""

import os
import shutil
from copy import deepcopy
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.model import Election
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
    made = world.installation.ask(
        "backups", "run", world.drawer / "backups", "--once", "--desk-folder=."
    )
    world.backup = made["file"], deepcopy((world.club, world.entries))
    world.invariants.check_backup(made["file"])


def back_up_off_site(world, choose):
    """The machine's own backups are then lost with it."""
    os.environ[ENVIRONMENT] = world.enter_context(webdav_server(world.drawer / "target")).url
    back_up(world, choose)
    shutil.rmtree(world.drawer / "backups")
    world.backup = "off-site", world.backup[1]


def restore_with_more_time(world, choose):
    restore(world, choose, f"--more-time={MORE_TIME.days}d")


def restore(world, choose, *options):
    if not world.backup or choose.chance("just backed up", 0.3):
        world.say("a backup was made just before")
        back_up(world, choose)
    (file, then), lost = world.backup, world.installation
    later = {each.id: each for each in world.club.elections}
    lost.close()
    world.installation = new = world.new_installation()
    key = lost.cluster / "backup.key"
    new.start("restore", f"--key={key}", f"--desk-folder={new.folder}", *options, file)
    shutil.rmtree(lost.folder)
    if world.is_shared:
        assert new.ask("desk", "status")["state"] == "restored", "the restored office is in service"
        new.run("desk", "resume")
    world.club, world.entries = deepcopy(then)
    world.club.restore(world.now, _open_until(world) if options else None)
    assert NOTICE in new.browser.get("/").text, "the desk does not report the restore"
    world.lost_keys |= {each.name for each in world.club.elections}
    world.invariants.check()
    held = [
        it for it in world.club.elections if it.is_sealed and it.stage in {"closed", "published"}
    ]
    if held:
        advanced = [each for each in held if later[each.id].stage != each.stage]
        world.say(f"resume {held}, with the saved records of {advanced}")
        world.officer.resume(
            [world.kept(each, f"{later[each.id].stage}.qrecord") for each in advanced]
        )
        for each in advanced:
            each.stage, each.announced = later[each.id].stage, later[each.id].announced
    catch_up(world, choose)
    mark_again(world, later)


def _open_until(world):
    """Return the end that the restore has set, which is a whole minute."""
    [row, *_] = (
        it for it in world.installation.client.read_audit_log().actions[::-1] if it.what == "extend"
    )
    ends = datetime.fromtimestamp(row.object["ends"] / 1e6, UTC)
    assert abs(ends - world.now - MORE_TIME) < timedelta(minutes=2), f"voting ends at {ends}"
    return ends


def make_up(world, choose):
    """Do what the desk asks for after a restore. Then everybody votes who can."""
    if not (hit := [each for each in world.club.elections if each.is_hit]):
        raise NothingToDoError
    for each in hit:
        (_tell if each.stage == "open" else _hold_again)(world, choose, each)
        each.is_hit = False
    Desk(world).settle_restore()
    assert NOTICE not in world.installation.browser.get("/").text, "the notice stays"


def _tell(world, choose, election):
    election.ends = election.ends.replace(second=0, microsecond=0) + timedelta(days=1)
    world.say(f"{election} gets a day more, and its members are told")
    world.officer.extend(election, election.ends)
    world.post.deliver()
    for _ in range(2):
        world.officer.mail(election, "restore")
    mails = world.post.deliver()
    online = (each for each in world.club.people if each not in election.marks)
    due = sorted(filter(world.post.reaches, filter(election.rights, online)), key=id)
    assert sorted((person for person, _ in mails), key=id) == due, f"not just {due} are told once"
    for person, mail in mails:
        if person.language:
            assert format_time(election.ends, person.language) in text_of(mail), "another end"
            continue
        assert "were lost" in text_of(mail), "the mail hides the loss"
        assert f"{election.ends.day} {election.ends:%B %Y, %H:%M}" in text_of(mail), "another end"
    turn_out(world, choose, election, 1)


def _hold_again(world, choose, first):
    client = world.installation.client
    club = world.club
    if not first.is_sealed:
        page = world.installation.browser.get("/election", params={"name": first.name}).text
        assert "The result may be wrong" in page, f"the result of {first} passes for a normal one"
        result = world.read_site(f"/result?name={first.name}", first)
        assert "were restored" in str(result), f"the result of {first} does not state the restore"
    name = f"Repeat: {first.name}" if first.is_sealed else f"repeat-{first.name}"
    kept = ("kind", "choices", "groups", "weighted", "counts_every_ballot", "ends")
    kept += ("has_electorate", "officers_see_voters", "paper_days")
    repeat = Election(id=name, name=name, **{it: getattr(first, it) for it in kept})
    if first.fixed is not None:
        repeat.fixed = {it: (it, it.weight) for it in club.members if it.group in first.groups}
    world.say(f"held again as {describe(repeat)}")
    Desk(world).hold_again(first, repeat)
    before, after = (client.get_election_details(each.name) for each in (first, repeat))
    own = {"title": "", "opens_us": 0, "ends_us": 1}
    assert replace(after.definition, **own) == replace(before.definition, **own), "other rules"
    repeat.ends = after.election.end_time.ToDatetime(UTC)
    assert repeat.ends.time() == first.ends.time(), "it ends at another time of day"
    assert repeat.ends > world.now + timedelta(days=1), "it ends too soon"
    preview = world.installation.browser.get("/mail", params={"election": name}).text
    assert "so we are holding it again" in preview, "the invitation gives no reason"
    begin_voting(world, choose, repeat)


def wind_up(world, choose):
    """Count all that is left, so that every acknowledged ballot is looked for."""
    if world.club.meeting:
        end_meeting(world, choose)
    for each in uncounted(world):
        bring_to_result(world, choose, each)
