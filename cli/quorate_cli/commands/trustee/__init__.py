"""The `quorate trustee` commands, which run on the trustee's own machine."""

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
