"""`quorate election status FILE.toml` names the next command of a setup."""

import json

from quorate_cli.commands.election import sealed_status
from quorate_office.sealed.setup_folder import SetupStatus, Step


def test_people_get_the_current_name_of_collect_and_programs_the_released_one(
    terminal, tmp_path, monkeypatch
):
    file = tmp_path / "board.toml"
    file.touch()
    monkeypatch.setattr(sealed_status, "setup_status", lambda *_: SetupStatus(Step.COLLECT, []))
    text, _ = terminal.run("election", "status", str(file))
    assert "next: quorate election collect" in text
    document, _ = terminal.run("election", "status", str(file), "--json")
    assert json.loads(document)["next"].startswith("quorate election accepts")
