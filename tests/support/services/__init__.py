"""Outside services on loopback: mail, sign-in, storage, monitoring and a public CA."""
