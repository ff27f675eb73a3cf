"""Records the steps of flows, and runs them."""
