"""A node does not start with a signed log that it cannot read."""

from unittest.mock import Mock

import pytest

from quorate_node.errors import SetupError
from quorate_node.sealed.receipt_key import receipts_dir
from quorate_node.sealed.service import SealedServices
from quorate_node.sealed.signed_log import MAX_STATEMENT_BYTES, STATEMENTS


def open_services(data_dir):
    SealedServices(Mock(), Mock(), Mock(), Mock(), Mock(), Mock()).open(data_dir)


async def test_damaged_statements_prevent_the_start(tmp_path):
    (receipts_dir(tmp_path) / STATEMENTS).write_bytes(b"x" * (MAX_STATEMENT_BYTES + 1))
    with pytest.raises(SetupError, match="receipts/statements is damaged"):
        open_services(tmp_path)


async def test_unreadable_statements_prevent_the_start(tmp_path):
    (receipts_dir(tmp_path) / STATEMENTS).mkdir()
    with pytest.raises(SetupError, match=r"cannot use .*receipts"):
        open_services(tmp_path)
