"""Articles and plurals for the names of types."""

import pytest

from quorate.data.nouns import name_words, node_noun, plural_node_noun, with_article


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
        ("Nœud", "a nœud", "nœuds"),
        ("Électeur", "an électeur", "électeurs"),
        ("PremierÉlu", "a premier élu", "premier élus"),
        ("TLSŽadatel", "a TLS žadatel", "TLS žadatels"),
    ],
)
def test_nouns_of_node_types(name, one, several):
    assert with_article(node_noun(name)) == one
    assert plural_node_noun(name) == several


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("ГлавныйУзел", ["главный", "узел"]),
        ("ÜBERNode2", ["ÜBER", "node2"]),
        ("TLS节点", ["TLS", "节点"]),
        ("सर्वर_id", ["सर्वर", "id"]),
    ],
)
def test_names_in_any_script_are_split_only_between_words(name, words):
    assert name_words(name) == words
