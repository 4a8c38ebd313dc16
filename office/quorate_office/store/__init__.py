"""The officers' store: one SQLite database in their folder, with all their data except keys.

`schema/` declares every table, `database` opens the store and runs transactions, and `released`
keeps the files of earlier releases working. `replication` shares a store through the cluster, and
`locks` keeps other desks out. Only `quorate_office` uses this package.
"""
