"""Reads and writes the messages of the multilang protocol."""
