"""`quorate server`: one server or several, managed without a workstation.

The playbooks do the work. They need a cluster's folder and a host list, which `installation`
gathers from the servers for the length of one command. The CA's key and the backups' key come from
a single server, or else from the `recovery_file`.

Everything raises LocalError or NotDone, and can be repeated after any interruption.
"""
