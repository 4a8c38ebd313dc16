"""Checks that a text or a file is of its type, and has the figures that the ballots give."""

import csv
import io
import json
import re

from lifecycle.results import words_of

_IN_GERMAN = {"Yes": "Ja", "No": "Nein", "Abstain": "Enthaltung"}


def check_text(text, parts, source):
    """Check the number beside each choice. A word such as "elected" may stand between them."""
    for part in parts:
        for choice, votes in part.figures.items():
            label = f"(?:{choice}|{_IN_GERMAN.get(choice, choice)})"
            pattern = rf"\b{label}(?: [^\d\s]+){{0,2}} {votes}\b"
            assert re.search(pattern, text), f"{source} lacks {choice} {votes}: {text}"


def check_html(content, parts, source):
    page = content.decode()
    assert page.lower().startswith("<!doctype html>"), f"{source} is no web page: {page[:80]!r}"
    # A saved page is read without the server.
    needs = re.findall(r'(?:href|src)="(/[^"]*)"', page)
    assert not needs, f"{source} is a page of the server, and needs {needs[:3]}"
    check_text(words_of(page), parts, source)


def check_csv(content, parts, source):
    table = csv.DictReader(io.StringIO(content.decode("utf-8-sig")))
    has_columns = {"choice", "amount"} <= set(table.fieldnames)
    assert has_columns, f"{source} is no table of a result: {content[:80]!r}"
    amounts = {(row["choice"], row["amount"]) for row in table}
    for part in parts:
        for choice, votes in part.figures.items():
            assert (choice, str(votes)) in amounts, f"{source} lacks {choice} {votes}: {amounts}"


def check_json(content, parts, source):
    assert content.startswith(b"{"), f"{source} is no JSON: {content[:80]!r}"
    document = json.loads(content)
    results = {result["election"]: result for result in document.get("parts", [document])}
    for part in parts:
        assert part.name in results, f"{source} lacks {part}"
        result = results[part.name]
        [question] = result["result"]["questions"]
        counts = question["counts"]
        assert counts == list(part.figures.values()), f"{source} counts {counts} in {part}"
        assert result["voted"] == len(part.ballots), f"{source} has {result['voted']} ballots"


def check_blt(text, part):
    """A line has a weight, the choice's number and 0. Each choice's name follows in its order."""
    lines = text.splitlines()
    names = [line.strip('"') for line in lines if line.startswith('"')]
    votes = dict.fromkeys(part.choices, 0)
    for weight, number in re.findall(r"(?m)^(\d+) (\d+) 0$", text):
        votes[names[int(number) - 1]] += int(weight)
    assert votes == part.figures, f"the BLT file of {part} is {text}"


def check_abif(text, part):
    """A line has a weight and the choice's token. Earlier lines give each token's name."""
    names = dict(re.findall(r"(?m)^=(\w+):\[(.*)\]$", text))
    votes = dict.fromkeys(part.choices, 0)
    for weight, token in re.findall(r"(?m)^(\d+):(\w+)", text):
        votes[names[token]] += int(weight)
    assert votes == part.figures, f"the ABIF file of {part} is {text}"


CHECKS = {"csv": check_csv, "html": check_html, "json": check_json}
"""By the suffix of a result's file, the function that checks it."""
