"""The methods of `AsyncClient`, one group a module."""
