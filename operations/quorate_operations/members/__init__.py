"""Membership changes, applied to a running cluster and to its folder.

`change` asks the cluster (`quorate.v1.MemberService`) and then updates the folder, so repeating an
interrupted request completes it. `new_node` creates the folder of a node that will join,
with the settings that `inheritance` chooses.
"""
