"""The voters' views. Each takes a `RequestContext` and returns a response.

No view stores anything on the server. Answers travel in the forms, so the back button, a second tab
and a change of web server all work. Each ballot has a request id, which makes casting idempotent.
"""
