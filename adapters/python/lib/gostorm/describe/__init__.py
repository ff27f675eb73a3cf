"""Loads a topology's file and describes it for gstorm."""
