"""The files that officers and trustees exchange: canonical JSON with a field `kind`.

| kind | from, to | purpose |
|---|---|---|
| draft | officer -> trustees | the election id, for generating keys |
| trustee-keys | trustee -> officer | the public keys for the definition |
| accept | trustee -> officer | the signature on the definition, and the deposit |
| accepts | officer -> trustees | all acceptances |
| checked | trustee -> officer | the signature on all acceptances |
| lost-key | trustee -> anybody | an unsigned notice that the key is lost, sent by the relay |
| takes | trustee -> officer | an offer to decrypt for a lost key, for the action `lost` |
| help | trustee -> trustee | shares of the lost key |
| here | trustee -> anybody | an objection that the key is not lost |

The field "election" is E, except in the first two, where it is the election id.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Self

from quorate_proto.signing.ed25519 import SIGNATURE_BYTES
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64, to_json
from quorate_record.formats.archive import Document
from quorate_record.formats.definition import (
    HASH_BYTES,
    ID_BYTES,
    MAX_NAME_BYTES,
    MAX_TITLE_BYTES,
    MAX_TRUSTEES,
    Trustee,
    read_trustee,
    trustee_json,
)
from quorate_record.formats.setup import Accept
from quorate_record.formats.signed_messages import Signed

MAX_BYTES = 1 << 20
"""The size limit of these files and of a definition."""
VERSION = 1


class TrusteeFile(Document):
    """A file of the kind `NAME`."""

    __slots__ = ()

    @property
    def written(self) -> bytes:
        """The file's bytes."""
        return to_json({**self._as_json(), "kind": self.NAME, "version": VERSION})

    @classmethod
    def read(cls, written: bytes) -> Self:
        """Parse a file of this kind. Raises ValueError."""
        if len(written) > MAX_BYTES:
            raise ValueError(f"has {len(written)} bytes; the limit is {MAX_BYTES}")
        members = FieldReader(from_json(written))
        if (found := members.text("kind")) != cls.NAME:
            raise members.error("kind", f"is {found!a:.40}, and {cls.NAME!r} is needed")
        members.integer("version", VERSION, VERSION)
        parsed = cls._parse(members)
        members.finish()
        return parsed


@dataclass(frozen=True, slots=True)
class Draft(TrusteeFile):
    """An election being set up. `trustees` are the names, in the order of the layers."""

    NAME = "draft"
    election_id: bytes
    title: str
    trustees: tuple[str, ...]

    def _as_json(self) -> Mapping[str, object]:
        names = list(self.trustees)
        return {"election": to_base64(self.election_id), "title": self.title, "trustees": names}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        named = members.array("trustees", 1, MAX_TRUSTEES)
        names = tuple(FieldReader({"name": n}).text("name", MAX_NAME_BYTES, least=1) for n in named)
        if len(set(names)) < len(names):
            raise members.error("trustees", "two have the same name")
        title = members.text("title", MAX_TITLE_BYTES, least=1)
        return cls(members.data("election", ID_BYTES), title, names)


@dataclass(frozen=True, slots=True)
class PublicKeys(TrusteeFile):
    """A trustee's entry for the definition."""

    NAME = "trustee-keys"
    election_id: bytes
    trustee: Trustee

    def _as_json(self) -> Mapping[str, object]:
        return {"election": to_base64(self.election_id), **trustee_json(self.trustee)}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        return cls(members.data("election", ID_BYTES), read_trustee(members))


@dataclass(frozen=True, slots=True)
class Accepted(TrusteeFile):
    """A trustee's acceptance of the election `e`."""

    NAME = "accept"
    e: bytes
    accept: Accept

    def _as_json(self) -> Mapping[str, object]:
        return {"election": to_base64(self.e), "accept": self.accept.as_json()}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        return cls(members.data("election", HASH_BYTES), members.inner("accept", Accept.read))


@dataclass(frozen=True, slots=True)
class AllAccepted(TrusteeFile):
    """The acceptances of all trustees, in their order."""

    NAME = "accepts"
    e: bytes
    accepts: tuple[Accept, ...]

    def _as_json(self) -> Mapping[str, object]:
        return {"election": to_base64(self.e), "accepts": [each.as_json() for each in self.accepts]}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        accepts = members.each("accepts", Accept.read, 1, MAX_TRUSTEES)
        if [each.trustee for each in accepts] != list(range(1, len(accepts) + 1)):
            raise members.error("accepts", "must be those of all trustees, in their order")
        return cls(members.data("election", HASH_BYTES), accepts)


@dataclass(frozen=True, slots=True)
class Checked(TrusteeFile):
    """A trustee's signature after checking all acceptances and the shares received."""

    NAME = "checked"
    e: bytes
    checked: Signed

    def _as_json(self) -> Mapping[str, object]:
        payload = {"signature": to_base64(self.checked.signature), "trustee": self.checked.by}
        return {"election": to_base64(self.e), "checked": payload}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        return cls(members.data("election", HASH_BYTES), members.inner("checked", _signed))


def _signed(members: FieldReader) -> Signed:
    by = members.integer("trustee", 1, MAX_TRUSTEES)
    return Signed(by, members.data("signature", SIGNATURE_BYTES))


@dataclass(frozen=True, slots=True)
class LossNotice(TrusteeFile):
    """A trustee's notice that their key is lost. It proves nothing: it only alerts the others.

    With `found`, it replaces the trustee's earlier notice, and takes it back.
    """

    NAME = "lost-key"
    e: bytes
    trustee: int
    found: bool = False

    def _as_json(self) -> Mapping[str, object]:
        found = {"found": True} if self.found else {}
        return {"election": to_base64(self.e), "trustee": self.trustee, **found}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        trustee = members.integer("trustee", 1, MAX_TRUSTEES)
        found = members.has("found") and members.flag("found")
        return cls(members.data("election", HASH_BYTES), trustee, found)


@dataclass(frozen=True, slots=True)
class Takeover(TrusteeFile):
    """A trustee's offer to decrypt for a lost key. `payload` is that of the action `lost`."""

    NAME = "takes"
    action_id: bytes
    payload: Mapping[str, object]

    def _as_json(self) -> Mapping[str, object]:
        return {"act": to_base64(self.action_id), "object": dict(self.payload)}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        return cls(members.data("act", ID_BYTES), members.mapping("object"))


@dataclass(frozen=True, slots=True)
class RecoveryShares(TrusteeFile):
    """Shares of a lost key, encrypted to the substitute, with the helper's signature."""

    NAME = "help"
    e: bytes
    layer: int
    sealed: bytes
    signed: Signed

    def _as_json(self) -> Mapping[str, object]:
        return {
            "election": to_base64(self.e),
            "helper": self.signed.by,
            "layer": self.layer,
            "sealed": to_base64(self.sealed),
            "signature": to_base64(self.signed.signature),
        }

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        helper = members.integer("helper", 1, MAX_TRUSTEES)
        return cls(
            members.data("election", HASH_BYTES),
            members.integer("layer", 1, MAX_TRUSTEES),
            members.data("sealed"),
            Signed(helper, members.data("signature", SIGNATURE_BYTES)),
        )


@dataclass(frozen=True, slots=True)
class LossObjection(TrusteeFile):
    """A trustee's objection that their key is not lost. `payload` is that of the row `here`."""

    NAME = "here"
    payload: Mapping[str, object]

    def _as_json(self) -> Mapping[str, object]:
        return {"object": dict(self.payload)}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        return cls(members.mapping("object"))
