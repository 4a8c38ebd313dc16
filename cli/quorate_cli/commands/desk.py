"""`quorate desk`: start the officer's web pages on this machine."""

from typing import Annotated

import typer

from quorate_cli.options.common import Settings, with_settings
from quorate_common.process import replace_process
from quorate_operations.processes.process_table import desk_command

_PORTS = 65_535


@with_settings
def desk(
    settings: Settings,
    port: Annotated[
        int,
        typer.Option(
            "--port",
            metavar="N",
            min=0,
            max=_PORTS,
            help="Local port to listen on. 0 picks a free one.",
        ),
    ] = 0,
    browser: Annotated[
        bool, typer.Option("--browser/--no-browser", help="Open the desk in your browser.")
    ] = True,
) -> None:
    """Manage the roll and elections in your browser.

    For the registrar. The desk runs on this machine until Ctrl-C, and only you can use it. If a
    task needs the command line, the desk shows the command. Codes and the files of sealed elections
    are saved in the current folder.

    Example: quorate desk
    """
    if settings.endpoints is not None:
        raise typer.BadParameter("a desk needs a folder with your certificate: give --cluster")
    command = desk_command(settings.folder(), port, browser=browser, as_json=settings.json)
    replace_process(command)
