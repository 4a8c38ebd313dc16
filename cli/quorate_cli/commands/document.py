"""`quorate document`: the PDF files of a meeting, an agenda item or an election."""

from datetime import UTC
from hashlib import sha256
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import action_id, interrupt_hint, require_done
from quorate_cli.options.common import RequestIdOption, Settings, name_argument, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.documents import document_json
from quorate_cli.output.times import format_time
from quorate_client.files.io import read_file_or_pipe
from quorate_client.files.output import write_output
from quorate_common.attachments import MAX_DOCUMENT_BYTES
from quorate_office.votes import documents
from quorate_proto.v1.attachment_pb2 import Document

app = typer.Typer(help="Attach PDF files to a meeting, an agenda item or an election.")

NameArgument = Annotated[
    str, name_argument("NAME", "The name of a meeting, an agenda item, an election or a draft.")
]
DocumentArgument = Annotated[
    str, typer.Argument(metavar="DOCUMENT", help="Its file name, as `list` shows it.")
]


@app.command()
@with_settings
def attach(
    settings: Settings,
    name: NameArgument,
    file: Annotated[Path, typer.Argument(metavar="FILE", help="A PDF file of up to 10 MiB.")],
    request_id_hex: RequestIdOption = None,
) -> None:
    """Attach a PDF file, such as a budget, for the members to download.

    For the registrar, until the meeting or the election ends. Members see the file's name. Whoever
    may read the meeting or the election gets the file. It can be withdrawn, but never replaced.
    Safe to repeat.

    Example: quorate document attach agm "Budget 2027.pdf"
    """
    repeated_id = action_id(request_id_hex)
    content = read_file_or_pipe(file, MAX_DOCUMENT_BYTES)
    with settings.client() as client, interrupt_hint(["document", "list", *settings.flags(), name]):
        result = documents.attach(client, Path(), name, str(file), content, action_id=repeated_id)
    file_name = documents.file_name_for(str(file))
    digest = sha256(content).hexdigest()
    console.print_result(
        {"name": name, "file": file_name, "sha256": digest, "outcome": require_done(result)},
        f"attached: {file_name} to {name}",
        f"SHA-256 {digest}",
        as_json=settings.json,
    )


@app.command("list")
@with_settings
def list_documents(settings: Settings, name: NameArgument) -> None:
    """List the documents with their dates and hashes, withdrawn ones included.

    A meeting's list includes the documents of its agenda items.

    Example: quorate document list agm
    """
    with settings.client() as client:
        listed = client.list_documents(name)
        if not listed:
            documents.require_known(client, Path(), name)
    if settings.json:
        console.print_json([document_json(document) for document in listed])
        return
    rows = [
        (
            document.file_name,
            document.name,
            format_time(document.attach_time.ToDatetime(UTC)),
            _describe_state(document),
            document.sha256.hex(),
        )
        for document in listed
    ]
    console.print_table(("document", "of", "attached", "state", "sha256"), rows)


@app.command()
@with_settings
def get(
    settings: Settings,
    name: NameArgument,
    file_name: DocumentArgument,
    output: Annotated[
        Path | None,
        typer.Option("--output", "-o", metavar="FILE", help="Default: the document's file name."),
    ] = None,
) -> None:
    """Download a document, and check it against its hash.

    Example: quorate document get agm "Budget 2027.pdf" -o budget.pdf
    """
    with settings.client() as client:
        document = documents.find(client, name, file_name)
        content = client.get_document(name, document.sha256)
    path = output or Path(documents.file_name_for(document.file_name))
    write_output(path, content, None)
    report = document_json(document) | {"path": str(path)}
    console.print_result(report, f"saved: {path}", as_json=settings.json)


@app.command()
@with_settings
def withdraw(
    settings: Settings,
    name: NameArgument,
    file_name: DocumentArgument,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Withdraw a document, so that nobody can download it any more.

    For the registrar. The servers delete the file. Its name, its dates and its hash stay in the
    list, in the minutes and in the audit log.

    Example: quorate document withdraw agm "Budget 2027.pdf" --yes
    """
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        document = documents.find(client, name, file_name)
        confirm(f"Withdraw {file_name} from {document.name}? The file is deleted.", yes=yes)
        with interrupt_hint(["document", "list", *settings.flags(), name]):
            outcome = require_done(client.withdraw_document(document, action_id=repeated_id))
    console.print_result(
        {"name": document.name, "file": document.file_name, "outcome": outcome},
        f"withdrawn: {document.file_name} from {document.name}",
        as_json=settings.json,
    )


def _describe_state(document: Document) -> str:
    if document.HasField("withdraw_time"):
        return f"withdrawn {format_time(document.withdraw_time.ToDatetime(UTC))}"
    return "available" if document.available else "deleted"
