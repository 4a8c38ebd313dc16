"""The `quorate election` commands, in the order of the help."""

import typer

from quorate_cli.commands.election import (
    certificate,
    corrections,
    create,
    decisions,
    deleting,
    electorate,
    key_holder,
    manage,
    restored,
    sealed_setup,
    sealed_tally,
    show,
    trustees,
)

SEALED = "Sealed elections, for officers"
VOTERS = "Voters, readers and corrections, for officers"
app = typer.Typer(help="Create and manage elections, and see their results.")
app.command("list")(show.list_)
for command in (
    show.mine,
    show.show,
    show.watch,
    show.result,
    certificate.certificate,
    create.create,
    create.draft,
    create.drafts,
    create.announce,
    manage.extend,
    decisions.withdraw_candidate,
    manage.close,
    manage.publish,
    decisions.casting_vote,
    decisions.runoff,
    manage.annul,
    deleting.delete,
    deleting.retention,
    manage.take_over,
    create.creators,
):
    app.command()(command)
for command in (
    corrections.admit,
    corrections.replace_code,
    corrections.dispute,
    corrections.notice,
    electorate.voters,
):
    app.command(rich_help_panel=VOTERS)(command)
app.command("codes", rich_help_panel=VOTERS)(electorate.codes_)
app.command("electorate", rich_help_panel=VOTERS)(electorate.electorate_)
for command in (electorate.link, electorate.disclose):
    app.command(rich_help_panel=VOTERS)(command)
app.command("open", rich_help_panel=SEALED)(key_holder.open_)
for command in (
    trustees.trustees,
    sealed_setup.freeze,
    sealed_setup.freezes,
    sealed_setup.thaw,
    sealed_setup.collect,
    sealed_setup.status,
    sealed_setup.page,
    sealed_tally.hand_in,
    sealed_tally.declare_lost,
    sealed_tally.proceed,
    sealed_tally.extend_opening,
    restored.resume,
):
    app.command(rich_help_panel=SEALED)(command)
app.command("confirm", rich_help_panel=SEALED)(manage.confirm_outcome)
