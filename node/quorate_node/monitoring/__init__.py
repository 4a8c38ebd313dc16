"""Monitoring: Prometheus metrics, liveness and readiness endpoints, and logging.

Rule 1. Nothing reveals a voter, an election or a choice. No exact size that changes with a ballot
        is exposed: it would reveal how many voters chose the longer name.
Rule 2. Monitoring never stops the node from working, even if its port is taken or flooded.
"""
