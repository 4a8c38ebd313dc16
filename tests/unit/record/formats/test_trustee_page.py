"""The trustee's page is built only from sources that can stand inside it."""

from pathlib import Path

import pytest

from quorate_record.formats import trustee_page


@pytest.mark.parametrize("source", ["trustee/main.js", "booth/style.css"])
def test_source_that_would_end_its_element_is_refused(tmp_path: Path, source: str) -> None:
    for name in ("trustee/main.js", "trustee/style.css", "booth/style.css"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("/* </script> */" if name == source else "")
    with pytest.raises(ValueError, match="a source contains </script"):
        trustee_page.build(tmp_path)
