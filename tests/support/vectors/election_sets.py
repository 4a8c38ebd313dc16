"""The derivations of a set of elections, which Python and the booth must share."""

import json
from pathlib import Path
from typing import Any

VECTORS: dict[str, Any] = json.loads(
    (Path(__file__).parents[1] / "trust/set-vectors.json").read_text()
)
