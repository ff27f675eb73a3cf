"""Runs topologies from inside a Python program or a notebook, and exchanges data with them."""
