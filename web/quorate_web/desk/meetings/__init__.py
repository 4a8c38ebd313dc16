"""The desk's pages for meetings: the agenda, the door, the chair and the minutes."""
