"""The property test of test_effects.py: a dry run announces each difference that a change of declarations makes.

pairs.py draws two declarations that differ in one point. observing.py uses the API before and after the change, and
knows nothing of the keys. verdict.py compares the two observations with the dry run.
"""
