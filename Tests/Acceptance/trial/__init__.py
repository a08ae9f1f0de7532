"""The trial of test_trial.py: a week of an office and its shops, with all faults at once.

plan.py turns a seed into steps, and faults.py, readings.py and rollout.py have some of them. firm.py has the machines
of machine.py. The clients are cashier.py with repeats.py, office.py, prober.py, readings.py and watcher.py. They write
notes.py, and verdict.py reads nothing else.
"""
