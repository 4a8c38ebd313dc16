"""Sample questions, results, names and files."""
