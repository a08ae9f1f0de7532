"""The nodes of the tests that walk through pages with a browser."""
import functools, pathlib, tempfile

from .checks import MARKUP
from .live_page import LivePage
from .nodes import Node, await_settled


def new_node(stage, name, seeds=None, token=None):
    """A node that is not started yet. Without `seeds` it stands alone. Empty `seeds` start a new cluster."""
    node = Node(pathlib.Path(tempfile.mkdtemp(dir=stage.directory)), name)
    node.token = node.settings["node"]["http"]["token"] = token
    node.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
    if seeds is None:
        del node.settings["node"]["transport"], node.settings["cluster"]
    else:
        node.settings["cluster"]["seeds"] = [seed.address for seed in seeds]
    return node


def declared(stage, collections, token=None, **http):
    """A node that stands alone. It is not started yet."""
    node = new_node(stage, "shop", token=token)
    node.settings["node"]["http"] |= http
    node.settings |= {"collections": collections} if collections else {}
    return node


class Walk:
    """A cluster of three nodes with three todos, and the pages of the first two."""

    def __init__(self, stage):
        self.stage, self.nodes = stage, []
        # The last name is markup, and is wider than a telephone.
        for name in ["node-1", "node-2", "<img src=x onerror=alert(3)>.todos.eu-central-1.internal.example"]:
            self.nodes.append(stage.enter_context(new_node(stage, name, seeds=self.nodes[:1]).running()))
        node = self.nodes[0]
        for text in ["Water the plants", MARKUP, "Call the plumber"]:
            node.add(text)
        await_settled(self.nodes)

    @functools.cached_property
    def first(self):
        return self.live_page(self.nodes[0])

    @functools.cached_property
    def second(self):
        return self.live_page(self.nodes[1])

    def live_page(self, node):
        page = LivePage(self.stage, node)
        page.expect_live()
        return page

    def check_quiet(self):
        self.first.check_quiet()
        self.second.check_quiet()
