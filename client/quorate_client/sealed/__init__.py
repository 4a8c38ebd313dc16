"""The client's part in sealed elections. It trusts no single node."""
