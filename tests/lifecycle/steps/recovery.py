"""Backups, the loss of the machine, and the story's end."""

import shutil
from copy import deepcopy

from lifecycle.steps.elections import bring_to_result, uncounted
from lifecycle.steps.mail import catch_up
from lifecycle.steps.meetings import end_meeting
from lifecycle.steps.paper import mark_again


def back_up(world, _choose):
    made = world.installation.ask(
        "backups", "run", world.drawer / "backups", "--once", "--desk-folder=."
    )
    world.backup = made["file"], deepcopy((world.club, world.entries))
    world.invariants.check_backup(made["file"])


def restore(world, choose):
    if not world.backup or choose.chance("just backed up", 0.3):
        world.say("a backup was made just before")
        back_up(world, choose)
    (file, then), lost = world.backup, world.installation
    later = {each.id: each for each in world.club.elections}
    lost.close()
    world.installation = new = world.new_installation()
    new.start(
        "restore", f"--key={lost.cluster / 'backup.key'}", f"--desk-folder={new.folder}", file
    )
    shutil.rmtree(lost.folder)
    if world.is_shared:
        assert new.ask("desk", "status")["state"] == "restored", "the restored office is in service"
        new.run("desk", "resume")
    world.club, world.entries = deepcopy(then)
    world.club.restore(world.now)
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


def wind_up(world, choose):
    """Count all that is left, so that every acknowledged ballot is looked for."""
    if world.club.meeting:
        end_meeting(world, choose)
    for each in uncounted(world):
        bring_to_result(world, choose, each)
