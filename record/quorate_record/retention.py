"""The limit of the retention period, apart from `action_types.py` since clients need only this."""

MAX_RETENTION_S = 36_500 * 86_400
