"""Errors, their positions, logs and profiles."""
