"""The tables of imports of member lists."""

from quorate_office.store.schema.table import Table

TABLES: tuple[Table, ...] = ()
