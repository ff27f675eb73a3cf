"""The types of fields: how they are declared, and how their values are converted.

A type has the form in which gstorm sends it: a scalar is its text in SQL, and the others are {"array": T}, {"map": T} and
{"row": [[name, T], ...]}. Modules that import decimal, datetime or typing are loaded at first use.
"""
