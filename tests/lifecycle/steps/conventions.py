"""The organisation's region and word for shares, and an office that is shared after its start."""

from lifecycle.choices import NothingToDoError


def set_conventions(world, choose):
    """Set both. Steps that read a time in a mail know only the usual form, and must not follow."""
    region = choose.pick("region", ["US", "CA", "FR"])
    word = choose.pick("word", ["tantièmes", "units"])
    world.log(f"the region is {region}, and shares are {word}")
    world.installation.run("organisation", "set", f"--region={region}", f"--shares-word={word}")
    world.club.conventions = {"region": region, "shares_word": word}


def share_office(world, _choose):
    """Share the office, and go on at another machine. A restore needs a backup from after this."""
    if world.is_shared:
        raise NothingToDoError
    world.share()
    world.is_shared = True
    world.backup = None
    world.hand_over()
