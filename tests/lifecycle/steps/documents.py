"""Documents of elections: attached until the end, withdrawn at any time, gone with the ballots."""

from hashlib import sha256

from lifecycle.officers.command_line import CommandLine
from support.samples.documents import pdf


def attach_documents(world, choose):
    """Check the documents so far, and try to attach two more to every election."""
    for election in world.club.elections:
        _check_documents(world, election)
        allowed = election.stage == "open"
        # The desk does not offer the form at other times.
        officer = world.officer if allowed else CommandLine(world)
        for subject in ("Budget", "Plan"):
            file = world.scratch / f"{subject} & notes {choose.key}.pdf"
            file.write_bytes(pdf(f"{election} {file.name}"))
            world.log(f"{file.name} for {election}, which is {election.stage}")
            if world.attempt(officer.attach_document, election.name, file, allowed=allowed):
                election.documents[file.name] = file.read_bytes()
        _check_documents(world, election)


def withdraw_documents(world, _choose):
    """Withdraw the oldest available document of every election."""
    for election in world.club.elections:
        available = [name for name, content in election.documents.items() if content]
        if available and not election.is_deleted:
            world.log(f"{available[0]} is withdrawn from {election}")
            digest = sha256(election.documents[available[0]]).hexdigest()
            world.officer.withdraw_document(election.name, available[0], digest)
            election.documents[available[0]] = None
        _check_documents(world, election)


def _check_documents(world, election):
    """The cluster must list all that were attached, and have the files that the model has."""
    client = world.installation.client
    files = {}
    for document in client.list_documents(election.name):
        assert document.file_name not in files, f"{election} has {document.file_name} twice"
        files[document.file_name] = None
        if document.available:
            files[document.file_name] = client.get_document(election.name, document.sha256)
    expected = dict.fromkeys(election.documents) if election.is_deleted else election.documents
    assert files == expected, f"{election} has the documents {files}"
