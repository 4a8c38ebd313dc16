"""What the commands that set and release the hold on an upgrade report."""


def held_line(max_format: int) -> str:
    """Return the line that confirms a hold."""
    return (
        f"held at format {max_format}: restart the nodes one at a time. `quorate status` shows the"
        " hold once a node runs the new version"
    )


def released_line(*, was_held: bool) -> str:
    """Return the line that confirms a release."""
    if not was_held:
        return "no node here has a hold: nothing was changed"
    return (
        "released: the new format begins once every node runs the new version and none has a hold;"
        " see `quorate status`"
    )
