"""Importing the roll from a spreadsheet, and exporting it.

`csv_table` reads the file, `columns` finds its header, `eligibility` filters its rows, and
`csv_import` finds its voters and their `findings`. `inspection` shows the columns to choose from.
`matching` recognises those who are on the roll, and `plan` lists the differences. `credentials`
stores codes, numbers and addresses, and `apply` signs and submits the changes.

`members` lists and changes single voters, and `links` builds a voter's personal link.
"""
