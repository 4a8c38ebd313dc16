"""The officer's folder as files: its locks, its pinned paths, and the cluster that it is for."""
