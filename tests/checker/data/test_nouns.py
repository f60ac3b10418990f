"""Articles and plurals for the names of types."""

import pytest

from quorate.data.nouns import node_noun, plural_node_noun, with_article


@pytest.mark.parametrize(
    ("name", "one", "several"),
    [
        ("N", "an N node", "N nodes"),
        ("P", "a P node", "P nodes"),
        ("RM", "an RM node", "RM nodes"),
        ("Acceptor", "an acceptor", "acceptors"),
        ("User", "a user", "users"),
        ("Updater", "an updater", "updaters"),
        ("Proxy", "a proxy", "proxies"),
        ("Process", "a process", "processes"),
        ("Servers", "a Servers node", "servers"),
        ("HTTPClient", "an HTTP client", "HTTP clients"),
        ("ResourceManager", "a resource manager", "resource managers"),
    ],
)
def test_nouns_of_node_types(name, one, several):
    assert with_article(node_noun(name)) == one
    assert plural_node_noun(name) == several
