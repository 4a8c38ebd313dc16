"""The members: importing them from a spreadsheet, changing one, and finding them.

`csv_table` reads the file, `columns` finds its header, `eligibility` filters its rows, and
`csv_import` finds its voters and their `findings`. `inspection` shows the columns to choose from.
`matching` recognises those who are on the roll, and `plan` lists the differences. `apply` signs and
submits the changes, and `intents` finishes those that were interrupted.

`credentials` is the list of codes and addresses, which `stored_codes` keeps in the store and in its
`codes_file`. `directory` searches the `roll_copy`. `members` changes single voters, and `links`
builds a voter's personal link.
"""
