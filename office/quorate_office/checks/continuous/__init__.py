"""The checks that every desk runs in the background, and the alerts that they lead to.

A *trouble* is one thing that is wrong, such as a node that is down. In each *round*, the desk
gathers facts and finds the troubles in them. `debounce` decides when one has lasted long enough
for an alert, `wording` composes the mail, and `history` remembers that it was sent.
`quorate_office.jobs.continuous_checks` runs these steps.
"""
