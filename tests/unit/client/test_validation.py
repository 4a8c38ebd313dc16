"""A wrong argument is refused by name before anything is sent, and no secret is shown."""

from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import AsyncClient, Client, LocalError, Profile, VoterKey, validation
from quorate_client.keys import write_key_files
from support.fakes.client_fakes import FakeCluster

KEY = Ed25519PrivateKey.generate()
SOON = datetime(2100, 1, 1, tzinfo=UTC)
NAIVE = SOON.replace(tzinfo=None)
TOKEN = b"a token"
ELECTION: dict[str, object] = {"groups": ["g"], "choices": ["a"], "end_time": SOON, "by": TOKEN}


@pytest.mark.parametrize(
    ("method", "arguments", "options", "error", "complaint"),
    [
        ("create_election", ["e"], ELECTION | {"groups": "members"}, TypeError, "groups"),
        ("create_election", ["e"], ELECTION | {"groups": None}, TypeError, "groups"),
        ("create_election", ["e"], ELECTION | {"choices": "ab"}, TypeError, "choices"),
        ("create_election", ["e"], ELECTION | {"choices": [1]}, TypeError, "choices"),
        ("create_election", ["e"], ELECTION | {"choices": {"a", "b"}}, TypeError, "not set"),
        ("create_election", ["e"], ELECTION | {"choices": {"a": 1}}, TypeError, "not dict"),
        ("create_election", ["e"], ELECTION | {"end_time": NAIVE}, ValueError, "time zone"),
        ("create_election", [Path("e")], ELECTION, TypeError, "name"),
        ("create_election", ["\ud800"], ELECTION, ValueError, "name is not valid"),
        ("extend_election", ["e"], {"end_time": 60, "by": TOKEN}, TypeError, "end_time"),
        ("extend_election", ["e"], {"end_time": SOON.date(), "by": TOKEN}, TypeError, "end_time"),
        ("cast_ballot", ["e", 1], {"by": TOKEN}, TypeError, "choice"),
        ("cast_ballot", [b"e", "a"], {"by": TOKEN}, TypeError, "election"),
        ("cast_ballot", ["e", "a"], {"by": "ada"}, TypeError, "by must be a VoterKey"),
        ("cast_ballot", ["e", "a"], {"by": KEY}, TypeError, "by must be a VoterKey"),
        ("cast_ballot", ["e", "a"], {"by": TOKEN, "request_id": b""}, ValueError, "16 to 64"),
        ("cast_ballot", ["e", "a"], {"by": TOKEN, "request_id": b"x"}, ValueError, "16 to 64"),
        ("cast_ballot", ["e", "a"], {"by": TOKEN, "request_id": "x" * 16}, TypeError, "bytes"),
        ("check_ballot", ["e"], {"voter": "ada", "ballot_id": b""}, ValueError, "ballot_id"),
        ("check_ballot", ["e"], {"voter": 1, "ballot_id": b"i" * 16}, TypeError, "voter"),
        ("authenticate", ["ada", Path("ada.pem")], {}, TypeError, "load_private_key"),
        ("register_voter", ["ada"], {"group": "g", "key": KEY}, TypeError, "public half"),
        ("register_voter", ["ada"], {"group": "g", "key": "ada.pem.pub"}, TypeError, "key"),
        ("register_voter", ["ada"], {"group": 1, "key": KEY.public_key()}, TypeError, "group"),
        ("unregister_voter", [None], {}, TypeError, "name"),
        ("get_election", [None], {}, TypeError, "name"),
        ("get_results", [7], {}, TypeError, "name"),
        ("list_voters", [], {"page_size": 0}, ValueError, "1 to 1000"),
        ("list_elections", [], {"page_size": "all"}, TypeError, "page_size"),
    ],
)
async def test_a_wrong_argument_is_refused_before_anything_is_sent(
    method: str,
    arguments: list[object],
    options: dict[str, object],
    error: type[Exception],
    complaint: str,
) -> None:
    with FakeCluster() as cluster:
        async with AsyncClient(cluster.profile) as client:
            with pytest.raises(error, match=complaint) as caught:
                await getattr(client, method)(*arguments, **options)
            assert not isinstance(caught.value, LocalError)
        assert cluster.asked(object) == []


@pytest.mark.parametrize("kind", [AsyncClient, Client])
@pytest.mark.parametrize("option", ["timeout_s", "attempt_timeout_s"])
@pytest.mark.parametrize(
    ("value", "error"),
    [
        (-1, ValueError),
        (0, ValueError),
        (float("nan"), ValueError),
        (float("inf"), ValueError),
        ("30", TypeError),
        (None, TypeError),
        (True, TypeError),
    ],
)
def test_an_invalid_timeout_is_refused(
    kind: Any, option: str, value: object, error: type[Exception]
) -> None:
    profile = Profile.from_endpoints(["127.0.0.1:1"], plaintext=True)
    with pytest.raises(error, match=f"^{option} must be"):
        kind(profile, **{option: value})


def test_a_voters_key_is_read_from_its_file(tmp_path: Path) -> None:
    public = write_key_files(tmp_path / "ada.pem")
    for file in (tmp_path / "ada.pem", str(tmp_path / "ada.pem")):
        assert VoterKey.load("ada", file).key.public_key() == public
    with pytest.raises(LocalError, match="a public key"):
        VoterKey.load("ada", tmp_path / "ada.pem.pub")


@pytest.mark.parametrize(("name", "key"), [(1, KEY), ("ada", "ada.pem"), ("ada", KEY.public_key())])
def test_voter_key_refuses_a_name_or_key_of_the_wrong_type(name: Any, key: Any) -> None:
    with pytest.raises(TypeError, match="must be"):
        VoterKey(name, key)


def test_a_profiles_folder_may_be_given_as_a_string(tmp_path: Path) -> None:
    node = '[[nodes]]\nname = "n1"\nclient = "127.0.0.1:1"\n'
    (tmp_path / "cluster.toml").write_text(f'cluster_id = "00"\nlab = true\n{node}')
    assert Profile.load(str(tmp_path)) == Profile.load(tmp_path)
    Client(str(tmp_path)).close()
    for wrong in (None, b"cluster", 1):
        with pytest.raises(TypeError, match="folder must be a path"):
            Client(wrong)  # type: ignore[arg-type] # the mistake under test


@pytest.mark.parametrize("value", ["no", 0, None])
def test_flag_that_is_no_bool_is_refused(value):
    with pytest.raises(TypeError, match="present must be a bool"):
        validation.flag(value, "present")


def test_vote_that_is_no_json_is_refused_without_being_quoted():
    with pytest.raises(ValueError, match=r"^vote must be lists of whole numbers and texts$"):
        validation.json([[object()]], "vote")
