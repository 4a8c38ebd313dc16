"""The application layer: what a node does for its callers, independent of the gRPC APIs."""
