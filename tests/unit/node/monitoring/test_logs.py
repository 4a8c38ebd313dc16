"""JSON logs have one object a line."""

import json
import logging
import sys

from quorate_common.logs import JsonFormatter


def test_a_record_with_line_breaks_a_traceback_and_fields_is_one_line() -> None:
    record = logging.LogRecord("a.b", logging.ERROR, "", 0, "said\n%s", ("é",), None)
    try:
        int("two\nlines")
    except ValueError:
        record.exc_info = sys.exc_info()
    record.created, record.fields = 0.25, {"who": "officer ann"}
    text = JsonFormatter({"node": "n1"}).format(record)
    assert "\n" not in text
    output = json.loads(text)
    assert output.pop("error").endswith(r"'two\nlines'")
    assert output == {
        "time": "1970-01-01T00:00:00.250Z",
        "level": "error",
        "node": "n1",
        "logger": "a.b",
        "message": "said\né",
        "who": "officer ann",
    }
