"""Bringing Quorate to servers: what the playbooks, `quorate server` and `quorate move` share.

The playbooks call `inventory` to check a list of machines, `bundle` to carry files to them,
`health` to tell when a node may be stopped, and `office_key` to get a desk its key.
The commands log in by `ssh`, survey each `machine`, write a `host_list`, and run `ansible` with the
files that `bootstrap` finds.
"""
