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

The field "election" is the election hash, except in the first two, where it is the election id.
The classes have the election hash as `e`.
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
    """The base of these files. A subclass's `NAME` is its file's `kind`."""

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
        fields = FieldReader(from_json(written))
        kind = fields.text("kind")
        if kind != cls.NAME:
            raise fields.error("kind", f"is {kind!a:.40}, and {cls.NAME!r} is needed")
        fields.integer("version", VERSION, VERSION)
        parsed = cls._parse(fields)
        fields.finish()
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
    def _parse(cls, fields: FieldReader) -> Self:
        names = tuple(
            FieldReader({"name": entry}).text("name", MAX_NAME_BYTES, least=1)
            for entry in fields.array("trustees", 1, MAX_TRUSTEES)
        )
        if len(set(names)) < len(names):
            raise fields.error("trustees", "two have the same name")
        title = fields.text("title", MAX_TITLE_BYTES, least=1)
        return cls(fields.data("election", ID_BYTES), title, names)


@dataclass(frozen=True, slots=True)
class PublicKeys(TrusteeFile):
    """A trustee's name and public keys, for the definition."""

    NAME = "trustee-keys"
    election_id: bytes
    trustee: Trustee

    def _as_json(self) -> Mapping[str, object]:
        return {"election": to_base64(self.election_id), **trustee_json(self.trustee)}

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        return cls(fields.data("election", ID_BYTES), read_trustee(fields))


@dataclass(frozen=True, slots=True)
class Accepted(TrusteeFile):
    """A trustee's acceptance of the election `e`."""

    NAME = "accept"
    e: bytes
    accept: Accept

    def _as_json(self) -> Mapping[str, object]:
        return {"election": to_base64(self.e), "accept": self.accept.as_json()}

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        return cls(fields.data("election", HASH_BYTES), fields.inner("accept", Accept.read))


@dataclass(frozen=True, slots=True)
class AllAccepted(TrusteeFile):
    """The acceptances of all trustees, in their order."""

    NAME = "accepts"
    e: bytes
    accepts: tuple[Accept, ...]

    def _as_json(self) -> Mapping[str, object]:
        accepts = [accept.as_json() for accept in self.accepts]
        return {"election": to_base64(self.e), "accepts": accepts}

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        accepts = fields.each("accepts", Accept.read, 1, MAX_TRUSTEES)
        if [accept.trustee for accept in accepts] != list(range(1, len(accepts) + 1)):
            raise fields.error("accepts", "must be those of all trustees, in their order")
        return cls(fields.data("election", HASH_BYTES), accepts)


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
    def _parse(cls, fields: FieldReader) -> Self:
        return cls(fields.data("election", HASH_BYTES), fields.inner("checked", _read_signed))


def _read_signed(fields: FieldReader) -> Signed:
    trustee = fields.integer("trustee", 1, MAX_TRUSTEES)
    return Signed(trustee, fields.data("signature", SIGNATURE_BYTES))


@dataclass(frozen=True, slots=True)
class LossNotice(TrusteeFile):
    """A trustee's notice that their key is lost. It proves nothing: it only alerts the others.

    With `found`, it replaces and cancels the trustee's earlier notice.
    """

    NAME = "lost-key"
    e: bytes
    trustee: int
    found: bool = False

    def _as_json(self) -> Mapping[str, object]:
        fields: dict[str, object] = {"election": to_base64(self.e), "trustee": self.trustee}
        if self.found:
            fields["found"] = True
        return fields

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        trustee = fields.integer("trustee", 1, MAX_TRUSTEES)
        is_found = fields.has("found") and fields.flag("found")
        return cls(fields.data("election", HASH_BYTES), trustee, is_found)


@dataclass(frozen=True, slots=True)
class Takeover(TrusteeFile):
    """A trustee's offer to decrypt for a lost key: the id and payload of the action `lost`."""

    NAME = "takes"
    action_id: bytes
    payload: Mapping[str, object]

    def _as_json(self) -> Mapping[str, object]:
        return {"act": to_base64(self.action_id), "object": dict(self.payload)}

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        return cls(fields.data("act", ID_BYTES), fields.mapping("object"))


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
    def _parse(cls, fields: FieldReader) -> Self:
        helper = fields.integer("helper", 1, MAX_TRUSTEES)
        return cls(
            e=fields.data("election", HASH_BYTES),
            layer=fields.integer("layer", 1, MAX_TRUSTEES),
            sealed=fields.data("sealed"),
            signed=Signed(helper, fields.data("signature", SIGNATURE_BYTES)),
        )


@dataclass(frozen=True, slots=True)
class LossObjection(TrusteeFile):
    """A trustee's objection that their key is not lost: the payload of the row `here`."""

    NAME = "here"
    payload: Mapping[str, object]

    def _as_json(self) -> Mapping[str, object]:
        return {"object": dict(self.payload)}

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        return cls(fields.mapping("object"))
