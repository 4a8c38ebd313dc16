"""The manual agrees with the code, and its links and paths lead somewhere."""

import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
DOCS = ROOT / "docs"
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("examples/*.md"), *DOCS.rglob("*.md")])
GUIDES = sorted([*DOCS.glob("guides/**/*.md"), *DOCS.glob("operations/**/*.md")])
TOP_DIRECTORIES = (
    "benchmarks|cli|client|common|counting|deploy|docs|examples|node|office|operations|proto"
    "|record|replication|scripts|tests|web"
)


def name_of(page):
    return str(page.relative_to(ROOT))


def without_code_blocks(page):
    return re.sub(r"(?ms)^ *```.*?^ *```$", "", page.read_text(encoding="utf-8"))


def anchors(page):
    """Return the anchors of a page's headings, as GitHub and the site generator make them."""
    headings = re.findall(r"(?m)^#+ (.*)$", without_code_blocks(page))
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def leads_somewhere(page, link):
    path, _, anchor = link.partition("#")
    target = page.parent / path if path else page
    return target.exists() and (not anchor or anchor in anchors(target))


def pages_in(nav):
    for entry in nav:
        if isinstance(entry, str):
            yield entry
        else:
            for section in entry.values():
                yield from pages_in(section)


@pytest.mark.parametrize("page", PAGES, ids=name_of)
def test_every_link_leads_to_a_file_and_heading(page):
    text = re.sub(r"`[^`]*`", "", without_code_blocks(page))
    links = re.findall(r"(?<!\\)\]\((?!https?:|mailto:)([^)\s]+)", text)
    assert [link for link in links if not leads_somewhere(page, link)] == []


@pytest.mark.parametrize("page", PAGES, ids=name_of)
def test_every_path_into_the_repository_exists(page):
    paths = re.findall(rf"`((?:{TOP_DIRECTORIES})/[\w./@-]*)`", without_code_blocks(page))
    assert [path for path in paths if not (ROOT / path).exists()] == []


def test_every_page_that_the_product_names_exists():
    """Messages, comments and the desk's screens send their readers to pages of the manual."""
    files = [file for folder in ("*/quorate_*", "deploy") for file in ROOT.glob(f"{folder}/**/*")]
    files += [*ROOT.glob("proto/**/*.proto"), ROOT / "docker-compose.yml", ROOT / ".env.example"]
    text = b"".join(each.read_bytes() for each in files if each.is_file() and each.suffix != ".pyc")
    named = {path.decode() for path in re.findall(rb"docs/[\w/-]+\.md", text)}
    assert len(named) > 20
    assert [path for path in sorted(named) if not (ROOT / path).exists()] == []


def test_every_screenshot_is_shown():
    text = "".join(page.read_text(encoding="utf-8") for page in PAGES)
    assert [each.name for each in DOCS.glob("images/*") if f"images/{each.name}" not in text] == []


@pytest.mark.parametrize("page", GUIDES, ids=name_of)
def test_guides_say_secret_ballot_and_member_list(page):
    prose = re.sub(r"`[^`]*`|\]\([^)]*\)", "", without_code_blocks(page))
    assert re.findall(r"(?i)\bsealed\b|\broll\b(?![ -](?:call|back))", prose) == []


def test_the_site_navigation_lists_every_page():
    nav = tomllib.loads((ROOT / "zensical.toml").read_text())["project"]["nav"]
    assert set(pages_in(nav)) == {str(page.relative_to(DOCS)) for page in DOCS.rglob("*.md")}


def test_the_generated_reference_pages_match_the_code():
    command = [sys.executable, ROOT / "scripts/generate_reference.py", "--check"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr


@pytest.mark.parametrize("page", PAGES, ids=name_of)
def test_no_page_makes_the_site_load_from_a_third_party(page):
    """The site would fetch the script that draws a Mermaid diagram from a CDN."""
    assert not re.search(r"```mermaid|!\[[^]]*\]\(https?:|src=.?https?:", page.read_text("utf-8"))


def test_operators_pages_install_no_test_tools():
    """`make venv` also downloads pytest and a browser driver. A server needs neither."""
    pages = list((ROOT / "docs/operations").rglob("*.md"))
    assert pages
    assert [page.name for page in pages if "make venv" in page.read_text()] == []
