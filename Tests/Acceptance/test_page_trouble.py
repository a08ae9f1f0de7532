"""The live page in Chromium shows what waits for the operator."""

import signal

import pytest
from harness.walk import Walk

pytestmark = pytest.mark.extended


def test_the_page_shows_a_failed_reload_until_a_good_one(walk: Walk) -> None:
    page, node = walk.first, walk.nodes[0]
    good = node.configuration.read_text()
    for text, shown in [("a: fault", "for a good reload"), (good, "Nothing pending.")]:
        node.configuration.write_text(text)
        node.process.send_signal(signal.SIGHUP)
        page.expect("the page shows the result of the reload", "#page-waits", shown)
    walk.check_quiet()
