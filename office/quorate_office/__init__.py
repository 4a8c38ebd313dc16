"""What an officer does beyond calling the cluster, shared by the command line and the desk.

It covers election files, roll spreadsheets, letters, mail, meetings, sealed set-up, ballot bundles,
the page check, publishing, erasure and a hosted desk's accounts. It builds on `quorate_client`,
starts no processes and prints nothing.
"""

from quorate_common.compat import install_old_paths

install_old_paths()
