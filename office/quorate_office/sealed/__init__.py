"""An officer's part in a sealed election: setup, signed actions and checks."""
