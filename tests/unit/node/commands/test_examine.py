"""`quorate-node examine` reports each folder's problems as lines of JSON."""

import json

from quorate_node.__main__ import main


def test_a_folder_without_settings_and_data_has_a_problem_for_each(tmp_path, capsys):
    assert main(["examine", str(tmp_path)]) == 0
    settings, data = map(json.loads, capsys.readouterr().out.splitlines())
    assert (settings["subject"], data["subject"]) == ("settings", "data")
    assert settings["problems"][0].startswith(f"cannot read {tmp_path / 'node.toml'}")
    assert data["problems"][0].startswith(f"{tmp_path} is not a data folder")
