"""Describes what the servers offer: gRPC, settings, web routes and metrics."""

import inspect
import typing
from collections.abc import Iterator
from importlib import import_module
from typing import Any

from prometheus_client.parser import text_string_to_metric_families
from pydantic import BaseModel
from starlette.routing import Mount

from quorate_node.config import NodeConfig
from quorate_web.server.settings import Settings
from quorate_web.site.app import _ROUTES
from release.surface.library import generated_modules
from release.surface.snapshot import Items
from support.nodes.cluster import LocalCluster
from support.services.monitoring import get

Found = Iterator[tuple[str, str]]


def grpc() -> Items:
    """Return every call, field and enum value, with its number and type."""
    items = {}
    for module in (name for name in generated_modules() if name.endswith("_pb2")):
        file = import_module(module).DESCRIPTOR
        items.update(_types(file.message_types_by_name.values(), file.enum_types_by_name.values()))
        for service in file.services_by_name.values():
            for call in service.methods:
                request = "stream " * call.client_streaming + call.input_type.full_name
                response = "stream " * call.server_streaming + call.output_type.full_name
                items[f"/{service.full_name}/{call.name}"] = f"{request} -> {response}"
    return items


def _types(messages: Any, enums: Any) -> Found:
    for enum in enums:
        yield from ((f"{enum.full_name}.{each.name}", f"= {each.number}") for each in enum.values)
    for message in messages:
        yield message.full_name, "message"
        yield from _types(message.nested_types, message.enum_types)
        for field in message.fields:
            named = field.message_type or field.enum_type
            kind = named.full_name if named else f"scalar type {field.type}"
            yield field.full_name, f"{'repeated ' * field.is_repeated}{kind} = {field.number}"


def settings() -> Items:
    """Return the keys of every table in `node.toml` and `web.toml`."""
    return dict([*_table("node.toml", NodeConfig), *_table("web.toml", Settings)])


def _table(name: str, model: type[BaseModel]) -> Found:
    fields = sorted(model.model_fields.items())
    keys = [key + ("" if field.is_required() else "=") for key, field in fields]
    yield name, f"table(*, {', '.join(keys)})"
    for key, field in fields:
        for inner in (field.annotation, *typing.get_args(field.annotation)):
            if not typing.get_origin(inner) and inspect.isclass(inner):
                yield from _table(f"{name} [{key}]", inner) if issubclass(inner, BaseModel) else ()


def routes() -> Items:
    """Return the routes of the voters' web server."""
    return dict(_routes("", _ROUTES))


def _routes(prefix: str, table: Any) -> Found:
    for route in table:
        if not isinstance(route, Mount):
            yield from ((f"{each} {prefix}{route.path_format}", "route") for each in route.methods)
        elif route.routes:
            yield from _routes(prefix + route.path, route.routes)
        else:
            yield f"GET {prefix}{route.path}/", "files"


def metrics(cluster: LocalCluster) -> Items:
    """Return the metrics, labels and monitoring pages of a running cluster."""
    # A node that is not ready yet answers 503, which also shows that the route exists.
    pages = [path for path in ("/livez", "/readyz") if get(cluster, "n1", path)[0] in (200, 503)]
    items = {f"GET {path}": "route" for path in pages}
    for node in cluster.names:
        for family in text_string_to_metric_families(get(cluster, node, "/metrics")[1]):
            items[family.name] = family.type
            labels = {label for sample in family.samples for label in sample.labels}
            items |= {f"{family.name}{{{label}}}": "label" for label in labels}
    return items
