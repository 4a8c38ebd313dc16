"""Officers' and trustees' calls for sealed elections: setup, and uploading openings.

A registrar builds the definition with `define_sealed`, and calls `freeze_roll` unless the election
has its own list of voters, an *electorate*. Once all trustees have accepted the definition,
`announce_sealed` announces it. After the close, `put_opening` uploads each trustee's *opening*, the
result of decrypting their layer. A meeting uses `make_charter` once, to fix its keys, and
`define_secret_vote` for each vote.

`submit_action_once` derives an action's id from its content, so these steps are idempotent. They
may be repeated on any machine until they are known to be done.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from hashlib import sha256
from secrets import token_bytes
from unicodedata import normalize

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.api.attachments import MIN_UPLOAD_TIMEOUT_S, AttachmentApi
from quorate_client.api.audit_log import AuditLogApi, AuditLogReader, load_authorities
from quorate_client.api.base import ANY_SUBJECT
from quorate_client.api.roll import RollApi
from quorate_client.errors import NotFound, local_error
from quorate_client.keys import load_officer_key
from quorate_client.models import ActionResult, WrittenElection
from quorate_client.profile import OFFICER_ROLES
from quorate_client.sealed.definition import (
    ClusterFacts,
    VoteFacts,
    VoterCounts,
    build_definition,
    build_secret_vote,
    names_authority,
)
from quorate_client.transport.call import Call
from quorate_client.transport.routes import Route
from quorate_client.validation import MAX_PAGE_SIZE
from quorate_counting.definition import MEMBERS
from quorate_counting.definition import Definition as PlainDefinition
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.electorate import hash_read_token
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64, to_json
from quorate_proto.signing.x509 import ca_fingerprint, has_issued
from quorate_proto.v1 import office_pb2, record_pb2
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_proto.v1.election_pb2 import Restore
from quorate_proto.v1.office_pb2 import RollFreeze
from quorate_proto.v1.office_pb2_grpc import OfficeServiceStub
from quorate_proto.v1.record_pb2 import PutOpeningRequest
from quorate_proto.v1.record_pb2_grpc import RecordServiceStub
from quorate_record.formats import audit_log
from quorate_record.formats.archive import account_name, layers_in, list_name
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import Definition, Trustee, read_head
from quorate_record.formats.setup import Accept
from quorate_record.formats.signed_messages import Head, Signed, Signer, signatures_json
from quorate_record.meetings import EntitledSet

CHUNK_BYTES = 64 << 10
_AUDITED_BYTES_PER_S = 20_000  # even a busy node audits an upload this fast
ASK_OTHERS_S = 5.0  # the timeout for asking every node for a missing receipt key


class SealedAdminApi(AttachmentApi, AuditLogApi, RollApi, AdminApi):
    """Calls that set up a sealed election, and that upload trustees' openings and notes.

    Anyone may send an opening or a note to any node, and repeat it.
    """

    async def define_sealed(
        self,
        written: WrittenElection,
        election_id: bytes,
        trustees: Mapping[str, Trustee],
        *,
        voters: VoterCounts | None = None,
        read_token: bytes = b"",
    ) -> Definition:
        """Build the definition of a sealed election from the current roll (registrar).

        If the roll is already frozen for `election_id`, the frozen roll is used. Raises LocalError
        if the election is invalid, or if a node's receipt key is unknown. The key of an unreachable
        node is known if any node that answers has heard from it before.

        For a preview, give the numbers of `voters` by group and weight. The roll is then not read.
        An election with an electorate always needs them, and its `read_token` if it is for members
        only. Afterwards replace the definition's `roll` by the electorate's head. If its voters are
        named, count only those.
        """
        self._check_open()
        validation.answer_order(written.definition.questions)
        has_electorate = written.definition.has_electorate(sealed=True)
        if has_electorate and voters is None:
            raise ValueError("an election with an electorate needs the numbers of its voters")

        roll_rows: Sequence[bytes] = []
        if voters is None:
            roll_rows = await self._read_roll_for(election_id)
        head = await self.get_roll_head()
        summary = None if voters is None else (Head(head.rows, head.root), voters)

        if not has_electorate:  # with an electorate, the record has only the election's own actions
            await self._check_audit_log(head.cluster)
        facts = await self.read_cluster_facts()
        facts = replace(facts, roll=roll_rows, summary=summary, read_token=read_token)

        # This also checks the weight classes. Callers freeze the roll only afterwards, so an
        # impossible election is refused while the roll can still change.
        return build_definition(written, election_id, trustees, facts)

    async def read_cluster_facts(self) -> ClusterFacts:
        """Return what every sealed definition says of the cluster, without voters (registrar).

        Raises LocalError if a node's receipt key is unknown, as `define_sealed` does.
        """
        self._check_open()
        head = await self.get_roll_head()
        ca = ca_fingerprint(self._find_authority())
        now_us = await self._get_cluster_time_us()
        return ClusterFacts(
            cluster=head.cluster,
            ca=ca,
            nodes=await self._get_signers(),
            roll=(),
            now_us=now_us,
            other_cas=self._list_other_cas(ca),
            data_format=head.data_format,
        )

    async def _read_roll_for(self, election_id: bytes) -> Sequence[bytes]:
        """Return the roll's log, up to where it was frozen for this election if it was."""
        rows = await self.get_roll_log()
        if not rows:
            return rows
        frozen_head = await self._find_frozen_head(election_id)
        return rows if frozen_head is None else rows[: frozen_head.count]

    async def make_charter(
        self, meeting_id: bytes, chair: bytes, trustees: Sequence[Trustee]
    ) -> Charter:
        """Build the charter for a meeting's secret votes (registrar). `chair` is a public key.

        Raises LocalError if a node's receipt key is unknown, as `define_sealed` does.
        """
        self._check_open()
        ca = ca_fingerprint(self._find_authority())
        head = await self.get_roll_head()
        await self._check_audit_log(head.cluster)
        return Charter(
            ca=ca,
            chair=chair,
            cluster=head.cluster,
            meeting_id=meeting_id,
            nodes=await self._get_signers(),
            trustees=tuple(trustees),
        )

    async def define_secret_vote(
        self,
        charter: Charter,
        name: str,
        asked: PlainDefinition,
        entitled: EntitledSet,
        *,
        count_every_ballot: bool | None = None,
    ) -> Definition:
        """Build the definition of a meeting's secret vote, for its chair to sign.

        `asked` has the vote's questions and rules, and `count_every_ballot` is its draft's
        `rare_weights_choice`. Raises LocalError.
        """
        self._check_open()
        current_cas = [ca_fingerprint(ca) for ca in load_authorities(self._profile.ca)]
        if charter.ca not in current_cas:
            raise local_error(
                "the servers were restored or have new certificates since the secret votes were "
                "set up; vote openly, or create a new meeting for the remaining secret votes",
                code="meeting-ca-changed",
            )

        electorate = entitled.meeting_id if asked.codes else b""
        audience = b""
        if asked.audience == MEMBERS:
            audience = hash_read_token(await self.get_read_token(name))
        now_us = await self._get_cluster_time_us()
        head = await self.get_roll_head(electorate=electorate)
        facts = VoteFacts(
            roll=Head(head.rows, head.root),
            now_us=now_us,
            other_cas=self._list_other_cas(charter.ca),
            audience=audience,
            data_format=head.data_format,
        )
        return build_secret_vote(
            charter, name, asked, entitled, facts, count_every_ballot=count_every_ballot
        )

    async def _get_cluster_time_us(self) -> int:
        return validation.timestamp(await self.cluster_clock(), "now").ToMicroseconds()

    def _list_other_cas(self, fingerprint: bytes) -> tuple[bytes, ...]:
        """Return the profile's CA certificates (DER), except the one with this fingerprint."""
        authorities = load_authorities(self._profile.all_cas)
        others = [ca for ca in authorities if ca_fingerprint(ca) != fingerprint]
        return tuple(ca.public_bytes(Encoding.DER) for ca in others)

    async def officer_name(self) -> str:
        """Return the name in the registrar's certificate, which signs this client's actions."""
        self._check_open()
        certificate = load_officer_key(self._profile, "registrar").certificate
        subject = x509.load_der_x509_certificate(certificate).subject
        names = subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)
        return normalize("NFC", str(names[0].value)) if names else "registrar"

    async def freeze_roll(self, definition: Definition) -> ActionResult:
        """Freeze the signed roll for an election, at the head that its definition names."""
        roll = {"count": definition.roll.count, "root": to_base64(definition.roll.root)}
        return await self.submit_action_once(
            "freeze", {"id": to_base64(definition.election_id), "roll": roll}
        )

    async def unfreeze_roll(self, election_id: bytes) -> ActionResult:
        """Unfreeze the roll and abandon the election. Its id cannot be used again."""
        return await self.submit_action_once("thaw", {"id": to_base64(election_id)})

    async def list_freezes(self) -> list[RollFreeze]:
        """Return the elections that keep the roll frozen, oldest first (any officer)."""
        response = await self._query(
            lambda channel: OfficeServiceStub(channel).ListFreezes,
            office_pb2.ListFreezesRequest(),
            as_officer=True,
        )
        return list(response.freezes)

    async def list_held_elections(self) -> list[str]:
        """Return the names of the elections that are on hold since a restore (any officer)."""
        response = await self._query(
            lambda channel: OfficeServiceStub(channel).ListHeldElections,
            office_pb2.ListHeldElectionsRequest(),
            as_officer=True,
        )
        return list(response.names)

    async def list_restores(self) -> list[Restore]:
        """Return the restores that no officer has dealt with yet, oldest first (any officer)."""
        response = await self._query(
            lambda channel: OfficeServiceStub(channel).ListRestores,
            office_pb2.ListRestoresRequest(),
            as_officer=True,
        )
        restores = list[Restore]()
        for listed in response.restores:
            restore = Restore()
            restore.data_time.FromMicroseconds(listed.data_us)
            restore.restore_time.FromMicroseconds(listed.restore_us)
            restores.append(restore)
        return restores

    async def resume_election(self, name: str, *, record: bytes | None) -> ActionResult:
        """Resume an election that is on hold since a restore (registrar).

        With this you state that the cluster from before the restore is gone. `record` is that
        cluster's newest record of the election. None states that there is no newer one than the
        backup's. Raises InvalidRequest if the record cannot be adopted.
        """
        self._check_open()
        record_hash = ""
        if record is not None:
            chunks = list(_split_into_chunks(record))
            await self._upload(
                self._routes.officers("registrar"),
                lambda channel, left_s: OfficeServiceStub(channel).PutRecord(
                    (office_pb2.PutRecordRequest(data=chunk) for chunk in chunks), timeout=left_s
                ),
            )
            record_hash = to_base64(sha256(record).digest())

        timeout_s = max(self._timeout_s, MIN_UPLOAD_TIMEOUT_S)
        action_id = token_bytes(ID_BYTES)
        call = Call(timeout_s=timeout_s, attempt_timeout_s=timeout_s, request_id=action_id)
        return await self._submit(call, "resume", {"name": name, "record": record_hash})

    async def announce_sealed(
        self,
        definition: Definition,
        accepts: Sequence[Accept],
        checked: Sequence[Signed],
        *,
        read_token: bytes = b"",
    ) -> ActionResult:
        """Announce a sealed election, with every trustee's acceptance and check.

        An election for members only needs its `read_token`, unless it is a meeting's vote.
        Raises LocalError if the definition predates the CA of this officer's certificate.
        """
        if not self._profile.lab and not names_authority(self._find_authority(), definition):
            raise local_error(
                "the cluster has a new CA since this election was defined; unfreeze the "
                "roll and start with a new draft",
                code="ca-changed",
            )
        attachment = {
            "accepts": [accept.as_json() for accept in accepts],
            "checked": signatures_json(checked, "trustee"),
            "definition": from_json(definition.written),
        }
        fields = {"election": to_base64(definition.e)}
        return await self.submit_action_once(
            "announce", fields, attachment=to_json(attachment), read_token=read_token
        )

    async def close_election(self, name: str, *, act_id: bytes | None = None) -> ActionResult:
        """Close an election now, if its definition has `close_by_hand`.

        Closing a sealed election is always safe to repeat, and ignores `act_id`.
        """
        with suppress(NotFound):  # the outcome of "close" will report it
            response = await self._get_election(name)
            if election_hash := response.election.sealed:
                fields = {"election": to_base64(election_hash)}
                return await self.submit_action_once("close-early", fields)
        return await self.submit_action("close", {"name": name}, act_id=act_id)

    async def submit_action_once(
        self,
        what: str,
        act_object: Mapping[str, object],
        *,
        attachment: bytes = b"",
        read_token: bytes = b"",
    ) -> ActionResult:
        """Submit an action whose id is derived from its content, so that repeating it is safe."""
        action_id = sha256(what.encode() + b"\0" + to_json(act_object)).digest()[:ID_BYTES]
        return await self.submit_action(
            what, act_object, attachment=attachment, act_id=action_id, read_token=read_token
        )

    async def _find_frozen_head(self, election_id: bytes) -> Head | None:
        """Return the head at which the roll is frozen for an election, or None if it is not."""
        # Rows are canonical JSON, so a search for these bytes saves parsing the other rows.
        id_field = b'"id":"%b"' % to_base64(election_id).encode()
        frozen_head: Head | None = None
        async for action in self.list_actions(page_size=MAX_PAGE_SIZE):
            if id_field not in action.row:
                continue
            row = audit_log.read(action.row)
            if row.what == "freeze":
                frozen_head = FieldReader(dict(row.payload), "freeze").inner("roll", read_head)
        return frozen_head

    async def _get_signers(self) -> tuple[Signer, ...]:
        """Return the nodes that sign receipts, with their keys. These are all but the learners.

        An unreachable node is named by its last known key. The others must be a majority, so that
        the election can end even if that key is lost.
        """
        status = await self.cluster_status()
        nodes = [node for node in status.nodes if not node.learner]
        if not _can_name_signers(nodes):  # another node may know a key that this one lacks
            survey = await self.survey_nodes(status, timeout_s=min(self._timeout_s, ASK_OTHERS_S))
            nodes = [node for node in survey.nodes if not node.learner]
        if not _can_name_signers(nodes):
            silent_names = ", ".join(node.name for node in nodes if not node.receipt_key)
            raise local_error(
                f"cannot get the receipt key of {silent_names}; start each of these nodes, "
                "or replace one that is lost, and try again",
                code="nodes-unreachable",
                nodes=silent_names,
            )
        return tuple(Signer(node.name, _receipt_key(node)) for node in nodes)

    async def _check_audit_log(self, cluster_id: bytes) -> None:
        """Raise LocalError if the audit log has a signature that does not verify.

        A new election's record includes the whole log, so that election would fail its audit.
        """
        reader = AuditLogReader(self._profile.all_cas, (cluster_id.hex(),))
        log = await self._read_audit_log(reader)
        if reader.unknown_signers:
            raise local_error(
                f"actions of {', '.join(reader.unknown_signers)} are signed under a CA that is "
                "not known here; ask the operator for former-cas.pem and put it beside "
                "your cluster.toml",
                code="former-ca-unknown",
                officers=", ".join(reader.unknown_signers),
            )
        if any(action.error for action in log.actions):
            raise local_error(
                "the audit log has signatures from another installation; secret ballots need a "
                "new installation",
                code="audit-log-foreign",
            )

    def _find_authority(self) -> x509.Certificate:
        """Return the CA that issued the registrar's certificate. Raises LocalError."""
        if self._profile.lab or self._profile.ca is None:
            raise local_error(
                "a lab has no officers' certificates: sealed elections need a cluster",
                code="lab-cannot-seal",
            )
        registrar_key = load_officer_key(self._profile, "registrar")
        certificate = x509.load_der_x509_certificate(registrar_key.certificate)
        for authority in load_authorities(self._profile.ca):
            if has_issued(authority, certificate):
                return authority
        text = "your certificate does not belong to the servers that this folder is for"
        raise local_error(text, code="certificate-foreign")

    async def put_opening(self, e: bytes, files: Mapping[str, bytes]) -> bytes:
        """Upload one trustee's opening, which is the result of decrypting their layer.

        `e` is the election hash. `files` has the layer's lists and accounts, by their names in the
        record. Returns the hash of the completed step. Raises InvalidRequest for a wrong opening.
        """
        self._check_open()
        layers = {layer for layer, _ in layers_in(files)}
        if len(layers) != 1:
            raise local_error(
                "this file does not hold one trustee's opened ballots", code="opening-invalid"
            )
        [layer] = layers
        total_bytes = sum(len(content) for content in files.values())
        response = await self._upload(
            self._upload_route(),
            lambda channel, left_s: RecordServiceStub(channel).PutOpening(
                _build_upload(e, layer, files, self._read_token(e)), timeout=left_s
            ),
            extra_s=total_bytes / _AUDITED_BYTES_PER_S,
        )
        return bytes(response.step)

    async def put_note(self, what: str, said: Mapping[str, object]) -> None:
        """Upload a signed note for the log.

        `what` is "seen" for an auditor's note, or "here" for a trustee's. `said` has its fields.
        """
        call = self._new_call()
        await call.run(
            self._upload_route(),
            lambda channel: RecordServiceStub(channel).PutNote,
            record_pb2.PutNoteRequest(
                what=validation.text(what, "what"),
                object=validation.json(said, "said"),
                read_token=self._read_token(ANY_SUBJECT),
            ),
            mutates=True,
        )

    def _upload_route(self) -> Route:
        """Prefer the officers' route, whose concurrency slots anonymous clients cannot fill."""
        return self._routes.most_privileged(OFFICER_ROLES)


def _build_upload(
    election_hash: bytes, layer: int, files: Mapping[str, bytes], read_token: bytes
) -> Iterator[PutOpeningRequest]:
    """Yield the messages of an opening's upload: for each file a header, then its chunks."""
    begin = PutOpeningRequest.Begin(election=election_hash, layer=layer, read_token=read_token)
    yield PutOpeningRequest(begin=begin)
    for _, weight in layers_in(files):
        for name in (list_name(layer, weight), account_name(layer, weight)):
            content = files[name]
            is_list = name == list_name(layer, weight)
            header = PutOpeningRequest.File(weight=weight, is_list=is_list, size=len(content))
            yield PutOpeningRequest(file=header)
            for chunk in _split_into_chunks(content):
                yield PutOpeningRequest(data=chunk)


def _split_into_chunks(content: bytes) -> Iterator[bytes]:
    for offset in range(0, len(content), CHUNK_BYTES):
        yield content[offset : offset + CHUNK_BYTES]


def _receipt_key(node: NodeStatus) -> bytes:
    """Return the key that a node reports, or else the last one that its peers heard from it."""
    return node.receipt_key or node.last_receipt_key


def _can_name_signers(nodes: Sequence[NodeStatus]) -> bool:
    """Return whether every node's key is known, and a majority has just reported its own."""
    reporting_nodes = [node for node in nodes if node.receipt_key]
    is_majority = 2 * len(reporting_nodes) > len(nodes)
    return is_majority and all(_receipt_key(node) for node in nodes)
