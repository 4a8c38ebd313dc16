"""The pages for sharing the office with other desks, and for shutting a former officer out."""
