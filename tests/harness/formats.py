# SPDX-License-Identifier: Apache-2.0
"""Switches a node to a format that it does not choose by itself."""
from harness.client import Client, expect


def use_marks(node, api=None):
    """Switches to format 21, which has the marks of unfinished changes. Returns the node."""
    expect((api or Client(node.port)).request('PUT', '/v1/cluster/format', b'{"format":21}'), 200)
    return node
