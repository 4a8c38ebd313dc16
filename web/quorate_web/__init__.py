"""The voters' web server, a client of the whole cluster, and the officers' desk.

`site/` has the voters' pages, `desk/` the officers', and `server/` what both share. `static/` has
the scripts and styles that both serve. `booth/` and `trustee/` are the static pages for sealed
elections, whose files anybody can compare with a hash.

The server keeps no session state, so any web server of a site can answer any request.
"""

import os

# gRPC's own log bypasses `output_queue`, so a stalled reader would block its threads.
os.environ.setdefault("GRPC_VERBOSITY", "NONE")
