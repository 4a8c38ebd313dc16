"""The cluster's public key infrastructure: issuing, renewing and revoking certificates.

It works on the cluster's folder, which holds `ca.key`, and on node folders that are inside it or
mounted elsewhere. A running node reloads a changed file within a second. Start with `store`.
"""
