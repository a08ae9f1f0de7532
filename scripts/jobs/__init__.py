"""The parts of scripts/bench-jobs."""
