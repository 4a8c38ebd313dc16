"""The tables of meetings."""

from quorate_office.store.schema.table import Table

TABLES: tuple[Table, ...] = ()
