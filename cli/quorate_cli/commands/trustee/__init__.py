"""The `quorate trustee` commands, which run on the trustee's own machine.

A sealed ballot is encrypted in layers, one for each trustee. Before the election, each trustee
makes a key and accepts the definition (`keys.py`). Afterwards they decrypt their layers in turn
(`open.py`). The files between the steps are passed by hand, or through a relay (`relayed.py`).
"""

import typer

from quorate_cli.commands.trustee import keys, relayed
from quorate_cli.commands.trustee import open as trustee_open

app = typer.Typer(help="Make your trustee key and open ballots. Only `next` needs a network.")
app.command("next")(relayed.next_)
app.command()(keys.new)
app.command()(keys.show)
app.command()(keys.accept)
app.command()(keys.check)
app.command("open")(trustee_open.open_)
app.command()(trustee_open.stand_in)
app.command()(trustee_open.give_share)
app.command()(trustee_open.have_key)
app.command()(keys.destroy)
