"""The desk's pages for nominations: the call, the list of nominees, and one nomination."""
