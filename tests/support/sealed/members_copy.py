"""Makes the members' copy of a record that is in memory."""

from collections.abc import Mapping

from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.formats.members_copy import hashes_of


def members_copy_of(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return a full record's files with hashes for its last lists, and a new table of contents."""
    definition = Definition.read(files[archive.DEFINITION])
    copy = {name: content for name, content in files.items() if name != archive.CONTENTS}
    for layer, weight in archive.layers_in(files):
        if layer == len(definition.trustees):
            last_list = copy.pop(archive.list_name(layer, weight))
            copy[archive.hashes_name(layer, weight)] = hashes_of(definition, last_list)
    return archive.read(b"".join(archive.write(definition.e, copy)))
