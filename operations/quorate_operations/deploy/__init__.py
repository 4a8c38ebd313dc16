"""The steps of the Ansible playbooks that need to know a cluster.

`inventory` checks a list of machines, `bundle` carries files to them, and `health` tells when a
node may be stopped. `office_key` gets a desk its key from the cluster.
"""
