"""Real nodes, their clients and a browser. Tools in scripts/ import this too, so it needs no pytest."""
