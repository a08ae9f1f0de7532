"""The parts of scripts/count-work."""
