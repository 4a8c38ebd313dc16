"""Creates a voter's election with the registrar's key, if the voter may not create elections.

The registrar drafts the election, announces it and transfers it to the voter. These are three
ordinary signed actions, so the audit log shows who allowed it. Their ids derive from the request
id, so a repeated request resumes where the first one stopped.
"""

import os
from collections.abc import Awaitable, Callable
from dataclasses import replace
from hashlib import sha256

from quorate_client.api.admin import AdminApi, hash_definition
from quorate_client.errors import NotDone, Unknown
from quorate_client.models import ActionOutcome, CreateElectionOutcome
from quorate_client.profile import Profile
from quorate_counting.definition import Definition, DefinitionError
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.v1.election_pb2 import CreateElectionRequest

FindDefinition = Callable[[str], Awaitable[Definition | None]]
"""Returns the definition of the election or draft with a name, or None if there is neither."""

# The voter asked for `create_election`, so an action's rejection is reported in that call's terms.
_REJECTIONS = {
    ActionOutcome.ID_TAKEN: CreateElectionOutcome.REQUEST_ID_REUSED,
    ActionOutcome.NAME_TAKEN: CreateElectionOutcome.NAME_TAKEN,
    ActionOutcome.DRAFT_CHANGED: CreateElectionOutcome.NAME_TAKEN,
    ActionOutcome.DRAFT_NOT_FOUND: CreateElectionOutcome.WITHDRAWN,
    ActionOutcome.END_TIME_PASSED: CreateElectionOutcome.END_TIME_INVALID,
    ActionOutcome.TOO_MUCH_TEXT: CreateElectionOutcome.TOO_MUCH_TEXT,
}
# Any other rejection is a limit on the number of elections, drafts or actions.
_QUOTA_EXCEEDED = CreateElectionOutcome.TOO_MANY_ELECTIONS
_INVALID_FIELDS = {
    "title": CreateElectionOutcome.NAME_INVALID,
    "groups": CreateElectionOutcome.GROUPS_INVALID,
    "questions": CreateElectionOutcome.CHOICES_INVALID,
}


def holds_registrar_key(profile: Profile) -> bool:
    """Return whether the registrar's key is readable. A voter's `cluster.toml` may only name it."""
    registrar = profile.officers.get("registrar")
    return registrar is not None and os.access(registrar.key, os.R_OK)


async def create_as_registrar(
    admin: AdminApi, find_definition: FindDefinition, request: CreateElectionRequest, voter: str
) -> CreateElectionOutcome:
    """Create the election and transfer it to `voter`. If `voter` is empty, the officers keep it."""
    if not request.groups or not request.choices:
        return CreateElectionOutcome.GROUPS_OR_CHOICES_MISSING

    groups = sorted(set(request.groups))
    ends_us = request.end_time.ToMicroseconds()
    definition = Definition.of_one_choice(request.name, request.choices, groups, ends_us)
    try:
        Definition.from_json(definition.as_json())  # parsing validates it
    except DefinitionError as error:
        field, _, _ = error.member.partition("[")  # a path such as questions[0].choices
        return _INVALID_FIELDS.get(field, CreateElectionOutcome.END_TIME_INVALID)

    try:
        return await _submit_actions(admin, find_definition, request, voter, definition)
    except (NotDone, Unknown) as error:
        # Even if this action failed definitely, the ones before it may have been applied.
        message = f"{request.name} may have been created or not ({error})"
        raise Unknown(message, request.request_id) from error


async def _submit_actions(
    admin: AdminApi,
    find_definition: FindDefinition,
    request: CreateElectionRequest,
    voter: str,
    definition: Definition,
) -> CreateElectionOutcome:
    """Draft the election, announce it and transfer it to the voter."""
    name = request.name

    def derive_action_id(step: str) -> bytes:
        return sha256(f"create/{step}\0".encode() + request.request_id).digest()[:ID_BYTES]

    result = await admin.put_draft(name, definition, act_id=derive_action_id("draft"))
    if result.outcome is ActionOutcome.ID_TAKEN:
        # A repeated request may have computed another end time. The first one stands.
        first_definition = await find_definition(name)
        if first_definition is not None:
            definition = replace(definition, ends_us=first_definition.ends_us)
            result = await admin.put_draft(name, definition, act_id=derive_action_id("draft"))
    if result.outcome is not ActionOutcome.DONE:
        return _REJECTIONS.get(result.outcome, _QUOTA_EXCEEDED)

    result = await admin.announce_election(name, definition, act_id=derive_action_id("announce"))
    if result.outcome is not ActionOutcome.DONE:
        await admin.drop_draft(name, replaces=hash_definition(definition))
        return _REJECTIONS.get(result.outcome, _QUOTA_EXCEEDED)

    # A repeated action reports DONE even if the election has been removed since.
    announced = await find_definition(name)
    if announced is None or announced.as_json() != definition.as_json():
        return CreateElectionOutcome.WITHDRAWN

    if voter:
        await admin.take_over_election(name, to=voter, act_id=derive_action_id("take-over"))
    return CreateElectionOutcome.CREATED
