"""The `quorate election` commands, in the order of the help."""

import typer

from quorate_cli.commands.election import (
    certificate,
    corrections,
    create,
    decisions,
    deleting,
    drafts,
    electorate,
    freezes,
    key_holder,
    manage,
    restored,
    result,
    sealed_setup,
    sealed_status,
    sealed_tally,
    show,
    trustees,
    watch,
)

SEALED = "Sealed elections, for officers"
VOTERS = "Voters, readers and corrections, for officers"
app = typer.Typer(help="Create and manage elections, and see their results.")

app.command("list")(show.list_)
app.command()(show.mine)
app.command()(show.show)
app.command()(watch.watch)
app.command()(result.result)
app.command()(certificate.certificate)
app.command()(create.create)
app.command()(drafts.draft)
app.command()(drafts.drafts)
app.command()(drafts.announce)
app.command()(manage.extend)
app.command()(decisions.withdraw_candidate)
app.command()(manage.close)
app.command()(manage.publish)
app.command()(decisions.casting_vote)
app.command()(decisions.runoff)
app.command()(manage.annul)
app.command()(deleting.delete)
app.command()(deleting.retention)
app.command()(manage.take_over)
app.command()(create.creators)

app.command(rich_help_panel=VOTERS)(corrections.admit)
app.command(rich_help_panel=VOTERS)(corrections.replace_code)
app.command(rich_help_panel=VOTERS)(corrections.dispute)
app.command(rich_help_panel=VOTERS)(corrections.notice)
app.command(rich_help_panel=VOTERS)(electorate.voters)
app.command("codes", rich_help_panel=VOTERS)(electorate.codes_)
app.command("electorate", rich_help_panel=VOTERS)(electorate.electorate_)
app.command(rich_help_panel=VOTERS)(electorate.link)
app.command(rich_help_panel=VOTERS)(electorate.disclose)

app.command("open", rich_help_panel=SEALED)(key_holder.open_)
app.command(rich_help_panel=SEALED)(trustees.trustees)
app.command(rich_help_panel=SEALED)(sealed_setup.freeze)
app.command(rich_help_panel=SEALED)(freezes.freezes)
app.command(rich_help_panel=SEALED)(freezes.thaw)
app.command(rich_help_panel=SEALED)(sealed_setup.collect)
app.command(rich_help_panel=SEALED)(sealed_status.status)
app.command(rich_help_panel=SEALED)(sealed_setup.page)
app.command(rich_help_panel=SEALED)(sealed_tally.hand_in)
app.command(rich_help_panel=SEALED)(sealed_tally.declare_lost)
app.command(rich_help_panel=SEALED)(sealed_tally.proceed)
app.command(rich_help_panel=SEALED)(sealed_tally.extend_opening)
app.command(rich_help_panel=SEALED)(restored.resume)
app.command("confirm", rich_help_panel=SEALED)(manage.confirm_outcome)
