# SPDX-License-Identifier: Apache-2.0
"""A node that requires tokens, with a user whose token and limits a test can change."""
import json
import re
import time

from harness.command import Curlew, root_token
from .relay import REFUSAL, Relay, shut


class RefusingRelay(Relay):
    """While `refuses_all` is set, answers each new connection with the status `refusal` and appends the time to
    `refused`."""

    def __init__(self, port):
        self.refuses_all, self.refused = False, []
        super().__init__(port)

    def _ask(self, client, node):
        if not self.refuses_all:
            super()._ask(client, node)
            return
        self.refused.append(time.monotonic())
        client.recv(65536)
        client.sendall(REFUSAL.format(self.refusal).encode())
        shut(client, node)


class Site:
    """A node that requires tokens, with the user web. `curlew` reaches it through `relay` with the token in `file`."""

    def __init__(self, node, home):
        self.home, self.file, self.relay = home, home / 'web.token', RefusingRelay(node.port)
        self.root = Curlew(f'127.0.0.1:{node.port}', home=home)
        (home / 'root.token').write_text(root_token(node))
        self.root.environ['CURLEW_TOKEN_FILE'] = str(home / 'root.token')
        self.root.run('user', '--delete', 'web')
        self.file.write_text(self.root('user', 'web', '/=write'))
        self.curlew = Curlew(self.relay.url, home=home)
        self.curlew.environ['CURLEW_TOKEN_FILE'] = str(self.file)

    def replace_token(self, write=True):
        """Creates a new token, writes it to the file if `write` is set, and revokes the old one. Returns the new
        token."""
        old = self.root('token', '--list', 'web').split('\t')[0]
        token = self.root('token', 'web')
        if write:
            self.file.write_text(token)
        self.root('token', '--revoke', old, 'web')
        return token

    def replace_user(self):
        """Writes the token of another user to the file, and deletes the user web."""
        self.root.run('user', '--delete', 'other')
        self.file.write_text(self.root('user', 'other', '/=write'))
        self.root('user', '--delete', 'web')

    def use_command(self, line):
        """Configures the cluster @site to get its token from the command `line`."""
        config = self.home / '.config/curlew/config'
        config.parent.mkdir(parents=True, exist_ok=True)
        config.write_text(f'[site]\nurl = {self.relay.url}\ntoken-command = {line}\n')

    def limit(self, requests_per_s):
        self.root('api', 'PUT', '/v1/users/web', json.dumps({'grants': {'/': 'write'}, 'requests_per_s': requests_per_s}))

    def sent(self, pattern):
        return re.findall(pattern, b''.join(self.relay.requests))
