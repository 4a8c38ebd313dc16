"""Erasure finds letters whose numbers the cluster no longer knows."""

from quorate_office.erasure.own_files import OwnFiles, Traces

HEADER = "number,name,group,weight,code,salt\n"


def test_the_letters_of_a_deleted_election_lose_the_person(tmp_path):
    (codes := tmp_path / "letters.csv").write_text(HEADER)
    ours, theirs = (tmp_path / each / "letters-20261120-080013" for each in (".", "other club"))
    for folder, number in ((ours, 635123168090), (theirs, 131872257285)):
        folder.mkdir(parents=True)
        (folder / "merge.csv").write_text(f"{HEADER}{number},Agnes,,,,\n{number + 1},Ben,,,,\n")
        letter = f'<article class="letter">\n<!-- {number} -->Agnes\n</article>\n'
        (folder / "letters.html").write_text(letter)
    heads = {path: path.read_bytes() for path in tmp_path.rglob("*.*")}
    OwnFiles(heads, [codes], set(), Traces("Agnes"), keeps_number=False).erase()
    left = {path for path in tmp_path.rglob("*.*") if b"Agnes" in path.read_bytes()}
    assert left == set(theirs.iterdir())
    assert "Ben" in (ours / "merge.csv").read_text()
