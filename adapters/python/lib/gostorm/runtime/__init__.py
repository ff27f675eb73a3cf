"""Runs the component of a task."""
