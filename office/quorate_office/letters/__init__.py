"""Voters' letters: their recipients, their wording, and rendering them as HTML or CSV."""
