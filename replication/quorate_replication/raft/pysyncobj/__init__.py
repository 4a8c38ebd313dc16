"""The PySyncObj adapter, with fixes for upstream defects."""
