"""A trustee's work: setup, decryption and key recovery, offline and by exchanging files."""
