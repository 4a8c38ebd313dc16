"""`quorate node`: one node's process and data folder. `app.py` adds the commands of `member`.

This package never imports the node's code, so each command runs the node's own program.
"""

import subprocess
import sys
from pathlib import Path
from typing import Annotated, NoReturn

import typer

from quorate_cli.options import prompts
from quorate_cli.options.common import (
    JsonOption,
    check_node_names,
    file_argument,
    file_option,
    folder_of,
    outer_settings,
)
from quorate_client import LocalError, QuorateError
from quorate_common.process import replace_process
from quorate_operations.processes.process_table import (
    check_command,
    node_command,
    receipt_key_command,
)

app = typer.Typer(help="Add, list or remove nodes, or run and check one.")

ConfigOption = Annotated[
    Path | None,
    file_option("--config", "The node's node.toml. Alternatively, give --cluster and --name."),
]
ClusterOption = Annotated[
    Path | None, file_option("--cluster", "With --name: the cluster's folder.", "DIR")
]
NameOption = Annotated[
    str | None, typer.Option("--name", metavar="NODE", help="With --cluster: the node's name.")
]
KeyFile = Annotated[Path, file_argument("FILE", "The encrypted key file.")]
PassphraseOption = Annotated[
    Path | None,
    file_option(
        "--passphrase-from", "Read the passphrase from this file, or from standard input with -."
    ),
]


@app.command("run")
def node_run(
    ctx: typer.Context,
    *,
    config: ConfigOption = None,
    cluster: ClusterOption = None,
    name: NameOption = None,
    _as_json: Annotated[
        bool, typer.Option("--json", help="Print the error as JSON if the node cannot start.")
    ] = False,
) -> None:
    """Run one node in the foreground until Ctrl-C.

    Example: quorate node run --cluster cluster --name n1
    """
    config = _config_path(ctx, config, cluster, name)
    sys.stdout.flush()
    replace_process(node_command(config))


@app.command("check")
def node_check(
    directory: Annotated[Path, file_argument("DIR", "The node's folder, or its data folder.")],
    *,
    as_json: JsonOption = False,
) -> None:
    """Verify a node's data folder, and show what it holds.

    Changes nothing and needs no network. The node may be running or stopped. Exits with 0 if a node
    can start from the folder, 1 if it is damaged (the report says where), and 6 if it is not a data
    folder.

    Example: quorate node check cluster/nodes/n1
    """
    sys.stdout.flush()
    command = check_command(directory, as_json=as_json)
    process = subprocess.run(command, check=False)  # noqa: S603  no shell; it prints for itself
    _exit_like(process.returncode)


@app.command("export-receipt-key")
def node_export_receipt_key(  # noqa: PLR0913 - two ways to name a node
    ctx: typer.Context,
    file: KeyFile,
    *,
    config: ConfigOption = None,
    cluster: ClusterOption = None,
    name: NameOption = None,
    passphrase_from: PassphraseOption = None,
) -> None:
    """Back up a node's receipt key, encrypted with a passphrase.

    Sealed elections depend on this key. Without a backup, a node that loses its disk can no longer
    sign in those elections.

    Example: quorate node export-receipt-key n1.key --cluster cluster --name n1
    """
    config = _config_path(ctx, config, cluster, name)
    if file.exists():
        raise LocalError(f"{file} already exists; give another name")
    _transfer_receipt_key("export", file, config, passphrase_from)


@app.command("import-receipt-key")
def node_import_receipt_key(  # noqa: PLR0913 - two ways to name a node
    ctx: typer.Context,
    file: KeyFile,
    *,
    config: ConfigOption = None,
    cluster: ClusterOption = None,
    name: NameOption = None,
    passphrase_from: PassphraseOption = None,
) -> None:
    """Restore a stopped node's receipt key, before it starts on a new disk.

    Example: quorate node import-receipt-key n1.key --cluster cluster --name n1
    """
    config = _config_path(ctx, config, cluster, name)
    if not file.is_file():
        raise LocalError(f"{file}: no such file")
    _transfer_receipt_key("import", file, config, passphrase_from)


def _transfer_receipt_key(
    action: str, file: Path, config: Path, passphrase_from: Path | None
) -> None:
    """Let the node's program "export" or "import" its key. It reads the passphrase from a pipe."""
    passphrase = _ask_passphrase(passphrase_from, new=action == "export")
    sys.stdout.flush()
    command = receipt_key_command(config, action, file)
    process = subprocess.run(  # noqa: S603  no shell; it prints for itself
        command, input=f"{passphrase}\n", text=True, check=False, start_new_session=True
    )
    _exit_like(process.returncode)


def _exit_like(return_code: int) -> NoReturn:
    """Exit with a child's status. A negative one means that a signal killed the child."""
    raise typer.Exit(return_code if return_code >= 0 else QuorateError.exit_code)


def _ask_passphrase(source: Path | None, *, new: bool) -> str:
    """Read the passphrase from a file (`-`: standard input), or prompt; twice if `new`."""
    if source is not None:
        return prompts.read_line(source, "the passphrase")
    if not prompts.in_terminal():
        raise typer.BadParameter(
            "cannot ask for the passphrase without a terminal; use --passphrase-from"
        )
    typed = prompts.ask_secret("the key's passphrase (hidden): ")
    if new and prompts.ask_secret("once more: ") != typed:
        raise LocalError("the passphrases do not match; nothing was written")
    return typed


def _config_path(
    ctx: typer.Context, config: Path | None, cluster: Path | None, name: str | None
) -> Path:
    """Return the node.toml that the options select."""
    if config is not None and (cluster is not None or name is not None):
        raise typer.BadParameter("give --config, or --cluster and --name, not both")
    if config is None:
        cluster = cluster or outer_settings(ctx).cluster
        if cluster is None or name is None:
            raise typer.BadParameter("give --config FILE, or --cluster DIR and --name NODE")
        check_node_names(cluster, [name], "--name")
        config = folder_of(cluster) / "nodes" / name / "node.toml"
    if not config.is_file():
        raise LocalError(f"{config}: no such file")
    return config
