"""The sample words of each language."""

import tomllib
from pathlib import Path
from types import SimpleNamespace

_TABLES = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
SAMPLES = {language: SimpleNamespace(**words) for language, words in _TABLES.items()}
