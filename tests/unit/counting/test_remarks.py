"""A remark appears in every form of a result as an officer's later word, and changes no count."""

import json
import re
from dataclasses import replace
from html import unescape
from zoneinfo import ZoneInfo

import pytest

from quorate_cli.output.results import result_lines
from quorate_counting import Question, count, pack
from quorate_counting.publishing.corrections import describe_remarks
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.publication import Corrections, Remark
from quorate_office.publishing import write_certificate
from support.samples.result_mail import result_mail
from support.samples.results import published

ADDED_US = 1_930_000_000_000_000  # 2031-02-27 23:06 UTC
TEXT = "<b>Ann</b> has declined {0}."
CHAIR = Question("chair", "Who?", ("Ann", "Ben"), "plurality")
PLAIN = published((CHAIR, count(CHAIR, {pack(CHAIR, (0,)): 3}, b"lot")))


def with_remark(text=TEXT, officer="Gus Gray"):
    return replace(PLAIN, corrections=Corrections(remarks=(Remark(text, ADDED_US, officer),)))


def text_of(page):
    return unescape(re.sub("<[^>]*>", "", page.decode()))


def forms_of(publication):
    return [
        text_of(write_page(publication)),
        text_of(write_certificate(publication)),
        write_csv(publication).decode(),
        "\n".join(result_lines(publication)),
        "\n".join(result_mail(publication, "en")),
    ]


def test_every_form_has_the_remark_once_with_its_officer_and_time():
    for form in forms_of(with_remark()):
        assert form.count(f"“{TEXT}”") == 1
        assert re.search(r"after the result \(Gus Gray, .*2031.*23:06 UTC\)", form)
        assert "A remark does not change the count." in form
        assert "Changes after the announcement" not in form


def test_result_without_a_remark_does_not_mention_any():
    for form in forms_of(PLAIN):
        assert "A remark" not in form
    assert "corrections" not in json.loads(write_json(PLAIN))


def test_json_has_the_remark_beside_an_unchanged_result():
    document = json.loads(write_json(with_remark(officer="")))
    corrections = document.pop("corrections")
    assert corrections["remarks"] == [{"text": TEXT, "at": ADDED_US, "officer": None}]
    assert document == json.loads(write_json(PLAIN))


def test_remark_of_an_unnamed_officer_has_only_its_time():
    sentence, _ = describe_remarks(with_remark("Hi", officer=""), name=str)
    assert sentence == "Remark by an election officer after the result (2031-02-27 23:06 UTC): “Hi”"


def test_mail_words_the_remark_in_the_readers_language_and_the_organisations_zone():
    mail = "\n".join(result_mail(with_remark(), "de", ZoneInfo("Europe/Berlin")))
    assert re.search(r"Anmerkung der Wahlleitung \(Gus Gray, .*28\. Februar 2031, 00:06", mail)


def test_mail_has_the_remark_before_the_count():
    first_paragraph, *others = result_mail(with_remark(), "en")
    assert TEXT in first_paragraph
    assert others == result_mail(PLAIN, "en")


@pytest.mark.parametrize("character", ["\x1b", "\u202e"])
def test_control_characters_in_a_remark_or_a_name_are_escaped(character):
    for form in forms_of(with_remark(f"a{character}b", officer=f"c{character}d")):
        assert character not in form
