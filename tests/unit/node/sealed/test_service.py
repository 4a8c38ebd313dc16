"""A node does not start with a signed log that it cannot read, nor sign without one."""

from unittest.mock import Mock

import pytest

from quorate_node.data_folder import DataFolder
from quorate_node.errors import SetupError
from quorate_node.sealed.receipt_key import receipts_dir
from quorate_node.sealed.service import SealedServices
from quorate_node.sealed.signed_log import MAX_STATEMENT_BYTES, STATEMENTS


def open_services(data_dir):
    SealedServices(Mock(), Mock(), Mock(), Mock(), Mock(), Mock(), DataFolder(data_dir)).open()


async def test_damaged_statements_prevent_the_start(tmp_path):
    (receipts_dir(tmp_path) / STATEMENTS).write_bytes(b"x" * (MAX_STATEMENT_BYTES + 1))
    with pytest.raises(SetupError, match="receipts/statements is damaged"):
        open_services(tmp_path)


async def test_no_statement_is_signed_again_once_the_signing_files_are_gone(tmp_path):
    data_folder = DataFolder(tmp_path)
    data_folder.stop_node = Mock(side_effect=EOFError("stopped"))
    record_store = Mock(store=Mock(folder=tmp_path))
    services = SealedServices(Mock(), Mock(), record_store, Mock(), Mock(), Mock(), data_folder)
    services.open()
    assert await services.receipts.sign_statement(1, b"election", b"a statement")

    receipts_dir(tmp_path).rename(tmp_path / "moved")
    with pytest.raises(EOFError):
        await services.receipts.sign_statement(1, b"election", b"a statement")
    assert data_folder.stop_node.call_args.args[0].exit_status == 6


async def test_unreadable_statements_prevent_the_start(tmp_path):
    (receipts_dir(tmp_path) / STATEMENTS).mkdir()
    with pytest.raises(SetupError, match=r"cannot use .*receipts"):
        open_services(tmp_path)
