"""The archive's contents, the definition, the officers, and the roll."""

import re
from collections import Counter
from contextlib import suppress
from typing import Any

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ec import ECDSA
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from support.second_reader import answers, electorate, meeting
from support.second_reader.basis import (
    SMALL_ED,
    SMALL_X,
    P,
    WrongError,
    b64,
    fits,
    head,
    jcs,
    must,
    parse,
    raw,
    root,
    sha,
    signed,
    tag,
    u,
)
from support.second_reader.rules import is_about_presence, is_new, newer_versions
from support.second_reader.shapes import DEFINITION, WITH_ELECTORATE


class Beginning:
    """What is read so far."""

    def __init__(self, files: dict[str, bytes]) -> None:
        self.files = files
        self.is_members_copy = any(name.endswith(".hashes") for name in files)
        self.d = d = parse(files["definition.json"])
        fits(d, WITH_ELECTORATE if "codes" in d else DEFINITION, "definition")
        self.groups = electorate.KINDS if "codes" in d else d["groups"]
        self.admits_late = "codes" in d or d["late_roll"]
        self.voters_file = "electorate.jsonl" if "codes" in d else "roll.jsonl"
        self.ballot_keys: set[str] = set()  # all that there ever were
        self.e = sha(tag("election") + files["definition.json"])
        self.cluster, self.id = raw(d["cluster"]), raw(d["election"])
        self.nodes = [raw(node["receipt_key"]) for node in d["nodes"]]
        self.trustees = [raw(trustee["signing_key"]) for trustee in d["trustees"]]
        self.n = len(self.trustees)
        self.t = self.n // 2 + 1 if self.n > 2 and "meeting" not in d else 0
        self.used: set[str] = set()
        self.people: dict[int, dict[str, Any]] = {}
        self.keys: set[str] = set()
        self.steps: list[bytes] = []
        self.final: Any = None
        self.board: Any = parse(files["board.json"]) if "board.json" in files else None
        self.rolls = self.lines(self.voters_file)
        self.rows = [parse(row) for row in self.lines("actions.jsonl")]

    def lines(self, name: str) -> list[bytes]:
        data = self.files[name]
        must(not data or data.endswith(b"\n"), f"{name}: the last line")
        return data.split(b"\n")[:-1]

    def is_hashed(self, j: int) -> bool:
        return self.is_members_copy and j == self.n

    def layer_files(self, j: int, weight: int) -> list[str]:
        """Return the names of a layer's output and of its account."""
        output = "hashes" if self.is_hashed(j) else "list"
        return [f"layer-{j}/weight-{weight}.{end}" for end in (output, "json")]

    def contents(self) -> None:
        names = list(self.files)
        layered = range(1, 8)
        weights = {int(n.split("weight-")[1].split(".")[0]) for n in names if "weight-" in n}
        layers = [int(name[6]) for name in names if name.startswith("layer-")]
        must(max(layers, default=0) <= self.n, "a layer that there is not")
        later = [name for name in names if name.startswith(("board", "layer-", "outcome"))]
        must(self.board is not None or not later, "no board, and what comes after it")
        order = ["record.json", "definition.json", "certificates.json", "announcement.json"]
        order += [
            self.voters_file,
            *(["terms.json"] if {"codes", "meeting"} <= set(self.d) else []),
        ]
        order += ["board.jsonl", "board.json"]
        for j in layered:
            for weight in sorted(weights):
                order += self.layer_files(j, weight)
        order += ["outcome.json", "outcome-signatures.json", "final.json", "actions.jsonl"]
        must(names == [name for name in order if name in self.files], "the order of files")
        must(self.files["record.json"] == contents_of(self.e, self.files), "record.json")

    def definition(self) -> None:
        d = self.d
        must(jcs(d["suite"]) == b"[32,1,1]", "another suite")
        new = d.keys() & {"close_by_hand", "description", "key_holder", "meeting"}
        new = new or any(map(is_new, d["questions"]))
        must(d.get("close_by_hand", True), "close_by_hand is false")
        if "key_holder" in d:
            must(d["key_holder"] == "officer" and len(d["trustees"]) == 1, "the key holder")
        newest = d.keys() & {"by_heads", "codes"} or ("meeting" in d and d["small"] == "accept")
        newest = newest or "weight_unit" in d or any("heads_majority" in q for q in d["questions"])
        unit = d.get("weight_unit", "0.1")
        must(re.fullmatch(r"0\.0{0,8}1|1/[1-9][0-9]{0,8}", unit) and unit != "1/1", "weight_unit")
        version = 4 if newest else 3 if new else 1 + ("other_cas" in d)
        newer = newer_versions(d["questions"]) if d["groups"] else [6]
        must(d["version"] in (newer or [version]), "another version")
        for question in d["questions"]:
            answers.check_limits(question)
        must(sum(map(answers.write_in_fields, d["questions"])) <= 100, "too many write-in fields")
        must(answers.longest_ballot(d["questions"]) <= d["padded"], "the longest ballot")
        if "by_heads" in d:
            must(d["by_heads"] and "meeting" not in d and not meeting.uses_weights(d), "by_heads")
        if "codes" in d:
            electorate.check_definition(d)
        if "meeting" in d:
            meeting.check_definition(d)
        must("meeting" in d or not any(map(is_about_presence, d["questions"])), "no meeting")
        must(d.get("other_cas") != [] and d.get("description") != "", "an empty field")
        must(d["small"] in ("accept", "withhold") and d["opens"] < d["ends"], "small, opens")
        must(d["padded"] % 64 == 0 and 64 <= d["padded"] <= 4096, "padded")
        weights = [each["weight"] for each in d["classes"]]
        must(weights and weights == sorted(set(weights)), "classes")
        must(all(each["holders"] >= d["min_class"] for each in d["classes"]), "min_class")
        must(d["groups"] == sorted(set(d["groups"])), "groups")
        must(d["groups"] or ("codes" in d and "meeting" not in d), "no groups")
        must(1 <= self.n <= 7 and self.nodes and d["title"], "trustees, nodes, title")
        for people in (d["auditors"], d["nodes"], d["trustees"]):
            must(len({each["name"] for each in people}) == len(people), "names")
        sealing = [raw(of[key]) for of in d["trustees"] for key in ("opening_key", "deposit_key")]
        for key in sealing:
            number = int.from_bytes(key, "little")
            must(number < P and number not in SMALL_X, "a key of X25519")
        signing = self.nodes + self.trustees + [raw(each["key"]) for each in d["auditors"]]
        for key in signing:
            must((int.from_bytes(key, "little") % 2**255) % P not in SMALL_ED, "a weak key")
        must(len({*sealing, *signing}) == len(sealing + signing), "a key twice")

    def certificates(self) -> None:
        said = parse(self.files["certificates.json"])
        fits(said, {"ca": "b", "officers": ["b"]}, "certificates")
        ca = x509.load_der_x509_certificate(raw(said["ca"]))
        spki = ca.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
        must(b64(sha(spki)) == self.d["ca"], "another authority")
        must(issued(ca, ca), "the authority's certificate was altered")
        others = [x509.load_der_x509_certificate(raw(each)) for each in self.d.get("other_cas", [])]
        ders = [raw(each) for each in said["officers"]]
        must(ders == sorted(set(ders), key=sha), "the order of certificates")
        self.officers: dict[str, tuple[Any, list[str]]] = {}
        for der in ders:
            certificate = x509.load_der_x509_certificate(der)
            must(any(issued(by, certificate) for by in (ca, *others)), "of another authority")
            names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
            uris = names.value.get_values_for_type(x509.UniformResourceIdentifier)
            roles = [uri for uri in uris if uri.startswith("urn:quorate:officer:")]
            must(roles, "no officer")
            self.officers[b64(sha(der)[:16])] = certificate.public_key(), roles

    def officer(self, by: str, message: bytes, signature: str, role: str = "") -> None:
        must(by in self.officers, "an unknown officer")
        key, roles = self.officers[by]
        must(not role or f"urn:quorate:officer:{role}" in roles, "no registrar")
        self.used.add(by)
        try:
            key.verify(raw(signature), message, ECDSA(SHA256()))
        except InvalidSignature:
            raise WrongError("an officer's signature") from None

    # ------------------------------------------------------------------ the roll

    def roll(self) -> None:
        d = self.d
        own = "codes" in self.d
        first = d["electorate" if own else "roll"]
        frozen = first["count"]
        changes = list[tuple[Any, bool]]()
        must(head(self.rolls[:frozen]) == first, "the roll at the freeze")
        start = tag("roll") + self.cluster
        if own:
            start = tag("electorate") + self.cluster + electorate.id_of(d)
        seq = 0
        before = sha(b"")
        reissued = 0
        for place, row in enumerate(self.rolls):
            if place == frozen:
                self.classes()
            said = parse(row)
            if "acts" not in said:
                must(place < frozen and not own, "new keys after the freeze, or in an electorate")
                self.new_keys(said)
                continue
            fits(said, {"acts": ["any"], "by": 16, "seq": "p", "signature": "b"}, "batch")
            must(said["seq"] == seq + 1 and said["acts"], "a batch")
            seq += 1
            message = start + u(64, seq) + before
            message += root([jcs(act) for act in said["acts"]])
            self.officer(said["by"], message, said["signature"], "registrar")
            before = sha(message)
            for act in said["acts"]:
                late = place >= frozen
                must(not late or act["act"] in ("add", "reissue"), "an act after the freeze")
                reissued += late and act["act"] == "reissue"
                self.act(act, late=late)
                changes.append((act, late))
        if own:
            electorate.check_changes(d, changes)
        must(own or reissued <= d["reissues"], "too many reissued")
        if len(self.rolls) == frozen:
            self.classes()
        must(self.board is not None or len(self.rolls) == frozen, "a longer roll without a board")

    def weight(self, who: Any) -> int:
        """Return the weight of a voter's ballot, outside a meeting."""
        return 1 if "by_heads" in self.d else int(who["weight"])

    def classes(self) -> None:
        """Count who holds each weight at the freeze."""
        if "meeting" in self.d:
            meeting.check_roll(self.d, self.groups, self.people)
            return
        held = Counter(
            self.weight(who)
            for who in self.people.values()
            if who["group"] in self.groups and not who["gone"]
        )
        must(held == {of["weight"]: of["holders"] for of in self.d["classes"]}, "the classes")

    def act(self, act: dict[str, Any], *, late: bool) -> None:
        keys = {"ballot_key": 32, "login_key": 32}
        shapes: dict[str, dict[str, Any]] = {
            "add": {**keys, "group": "s", "name": 32, "weight": "p"},
            "change": {"group": "s", "weight": "p"},
            "reissue": {**keys, "version": "p"},
            "strike": {},
        }
        fits(act, {"act": "s", "number": "p", **shapes[act["act"]]}, "act")
        number = act["number"]
        if act["act"] == "add":
            must(number not in self.people, "a number twice")
            self.people[number] = {**act, "gone": False, "own": False, "version": 1, "late": late}
        else:
            who = self.people[number]
            may_return = "codes" in self.d and who["group"] in (*electorate.KINDS, "guest")
            returns = may_return and act["act"] == "change"
            must(not who["gone"] or returns, "an act after a strike")
            who["gone"] = act["act"] == "strike"
            if act["act"] == "reissue":
                must(not who["own"] and act["version"] == who["version"] + 1, "a reissue")
            who.update({name: value for name, value in act.items() if name != "act"})
        if "ballot_key" in act:
            self.enter(act)
            self.ballot_keys.add(act["ballot_key"])

    def enter(self, act: dict[str, Any]) -> None:
        for key in (act["login_key"], act["ballot_key"]):
            must(key not in self.keys, "a key twice on the roll")
            must((int.from_bytes(raw(key), "little") % 2**255) % P not in SMALL_ED, "a weak key")
            self.keys.add(key)

    def new_keys(self, said: dict[str, Any]) -> None:
        keys = {"ballot_key": 32, "login_key": 32, "signatures": [64]}
        fits(said, {"act": "s", **keys, "number": "p", "version": "p"}, "replace-key")
        must(said["act"] == "replace-key", "an act")
        who = self.people[said["number"]]
        must(not who["gone"] and said["version"] == who["version"] + 1, "new keys")
        message = tag("replace-key") + self.cluster + u(64, said["number"])
        message += u(64, said["version"]) + raw(said["login_key"]) + raw(said["ballot_key"])
        signers = who["ballot_key"], said["login_key"], said["ballot_key"]
        must(len(said["signatures"]) == 3, "three signatures")
        for key, signature in zip(signers, said["signatures"], strict=True):
            must(signed(raw(key), message, raw(signature)), "new keys are not signed")
        self.enter(said)
        who.update(ballot_key=said["ballot_key"], version=said["version"], own=True)


def contents_of(e: bytes, files: dict[str, bytes]) -> bytes:
    """Return `record.json`, which is the first of the files."""
    listed = [
        {"name": name, "sha256": b64(sha(data)), "size": len(data)}
        for name, data in list(files.items())[1:]
    ]
    return jcs({"election": b64(e), "files": listed, "version": 1})


def issued(by: x509.Certificate, certificate: x509.Certificate) -> bool:
    with suppress(InvalidSignature, ValueError):
        certificate.verify_directly_issued_by(by)
        return True
    return False
