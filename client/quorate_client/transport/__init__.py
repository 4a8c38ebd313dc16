"""The client's transport: connections, TLS, endpoint discovery, retries and failover."""
