"""The member list's column of accounts."""

from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_office.roll.accounts import account_key, account_of, logins_with
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import ListOptions, read_with_readings
from quorate_office.roll.inspection import inspect_member_list


def read(text, **named):
    return read_with_readings(text.encode(), Path("members.csv"), ListOptions(named=named))[0]


@pytest.mark.parametrize("heading", ["Account", "User_Name", "GitHub", "Benutzerkennung", "UPN"])
def test_column_with_a_usual_heading_is_read_as_accounts_and_changes_no_other_field(heading):
    found = read(
        f"Name,{heading},Email\nAda Ash,s1234567,a@example.org\nBob Birch,,b@example.org\n"
    )
    assert found.accounts == {2: "s1234567"}
    plain = read("Name,Email\nAda Ash,a@example.org\nBob Birch,b@example.org\n").entries
    assert found.entries.voters == plain.voters
    (warning,) = found.entries.findings
    assert f"--map account={heading}" in warning.text


@pytest.mark.parametrize(
    "text",
    [
        "Name,Konto\nAda Ash,DE89370400440532013000\nBob Birch,DE02120300000000202051\n",
        "Name,Account\nAda Ash,10020030\nBob Birch,10020031\n",
        "Name,Account name\nAda Ash,Ash Timber Ltd\nBob Birch,Birch and Sons\n",
        "Name,Login\nAda Ash,yes\nBob Birch,yes\nCy Cedar,yes\n",
        # They stay the addresses.
        "Name,Account\nAda Ash,ada@example.org\nBob Birch,bob@example.org\n",
    ],
)
def test_column_with_an_account_heading_and_other_content_is_not_read_as_accounts(text):
    assert read(text).accounts == {}


def test_column_chosen_for_accounts_is_still_read_for_its_other_field():
    found = read("Name,ID\nAda Ash,10020030\n", account="ID")
    assert (found.accounts, found.entries.voters[0].member_number) == ({2: "10020030"}, "10020030")
    assert read("Name,Account\nAda Ash,ada\n", account="").accounts == {}
    with pytest.raises(LocalError, match="there is no column 'Login'"):
        read("Name,ID\nAda Ash,1\n", account="Login")


def test_an_impossible_account_gets_a_note():
    found = read(f"Name,Account\nAda Ash,{'a' * 256}\nBob Birch,bob\n", account="Account")
    assert found.accounts == {3: "bob"}
    assert [(each.code, each.wrong) for each in found.entries.findings] == [
        ("account-invalid", False)
    ]


@pytest.mark.parametrize(
    "text",
    [
        "Name,Account\nAnn Lee,al\nAnn Lee,AL\n",
        "Name,Account\nAnn Lee,al\nAnn Lee,\n",
        "Name,Account,Email\nAnn Lee,al1,a@example.org\nAnn Lee,al2,a@example.org\n",
        "Name,Account,Shares\nAnn Lee,al1,3\nAnn Lee,al2,4\n",
    ],
)
def test_lines_that_may_be_one_person_are_refused_despite_accounts(text):
    assert any(each.wrong for each in read(text).entries.findings)


def test_spellings_of_one_account_compare_equal():
    profiles = ["https://github.com/ADA", "github.com/ada/", "https://github.com/ada?tab=stars"]
    assert set(map(account_key, ["Ada", " @ada", *profiles])) == {"ada"}


def test_cell_that_means_no_account_gives_no_account():
    cells = ["-", "-", "-", "\u2014", "none", "None", "(none)", "n/a", "?", "keine", "nora"]
    lines = (f"Member {at},{cell}" for at, cell in enumerate(cells, 2))
    assert read("\n".join(["Name,GitHub", *lines])).accounts == {12: "nora"}


@pytest.mark.parametrize(
    ("text", "name"),
    [("GitHub\nada\n", "GitHub"), ("Handle\nada\n", "Handle"), ("Name\n@ada", "Name")],
)
def test_a_list_of_handles_alone_has_accounts(text, name):
    assert [*map(account_key, read(text, name=name).accounts.values())] == ["ada"]
    assert inspect_member_list(text.encode(), Path("list.csv")).fields["account"] == [name]


def test_accounts_stored_by_an_earlier_release_are_normalised_when_read(tmp_path):
    letters = CodeList(tmp_path / "letters.csv")
    rows = [("Ada", "github.com/ada/", "ada/"), ("Bob", "none", "none")]
    with letters.saving():
        for row in rows:
            letters.store.query(
                "INSERT INTO member_accounts VALUES ('letters.csv', ?, ?, '', ?)", row
            )
    assert logins_with(letters, "ada", "none") == ["Ada"]
    assert account_of(letters, "Bob") == ""
