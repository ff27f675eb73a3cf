"""The state of bolts and the offsets of spouts."""
