# SPDX-License-Identifier: Apache-2.0
"""Nodes with the options for logins, beside programs of 0.3.0. A node of that release stops at a command with a proven name."""
import json

import pytest
from kazoo.exceptions import InvalidACLError
from kazoo.protocol.states import KeeperState
from kazoo.security import CREATOR_ALL_ACL

from harness.client import expect
from harness.closed import root_token
from harness.command import Curlew
from harness.zookeeper.secured import DIGEST, Site

from . import mixed

USER = b'{"grants":{"/":"read"},"logins":["sasl:super"]}'


def test_no_command_has_proven_names_or_logins_before_the_switch(tmp_path):
    old = mixed.of_format_19().parent
    cluster = mixed.make(tmp_path, [mixed.new(), mixed.new(), old / 'curlewd'])
    first, last = cluster[1], cluster[3]
    with Site(tmp_path / 'site', first.address) as site:
        first.options = cluster[2].options = site.options(DIGEST, client_auth='want')
        with cluster:
            cluster.wait(lambda: last.status()['upgrade']['format'] == 19, 'the new cluster has switched')
            root = cluster.client(1, token=root_token(first))
            expect(root.request('PUT', '/v1/users/ops', USER), 409, 'upgrade-unfinished')
            refused, states = site.kazoo(first.listen, site.password('ann')), []
            refused.add_listener(lambda _: states.append(refused.client_state))
            refused.start_async()  # start() takes a quick refusal for a timeout
            cluster.wait(lambda: KeeperState.AUTH_FAILED in states, 'the login is refused')
            certified = site.connect(first.listen, site.certificate('CN=web'))
            with pytest.raises(InvalidACLError):
                certified.create('/refused', b'', CREATOR_ALL_ACL)
            certified.create('/plain')
            certified.stop()
            assert cluster.client(3).children('/') == ['plain', 'zookeeper']

            mixed.restart(last, mixed.new())
            assert first.status()['upgrade']['format'] == 19
            first.switch_format(20)
            expect(root.request('PUT', '/v1/users/ops', USER), 201)
            ann = site.connect(first.listen, site.password('ann'))
            assert ann.get_acls(ann.create('/own', b'', CREATOR_ALL_ACL))[0][0].id == ('sasl', 'ann')
            ann.stop()

            (tmp_path / 'token').write_text(root_token(first))
            curlew = Curlew(mixed.url(first), home=tmp_path, program=old / 'curlew')
            curlew.environ['CURLEW_TOKEN_FILE'] = str(tmp_path / 'token')
            curlew('user', 'ops', '/=admin')
            user = json.loads(curlew('user', 'ops', '--json'))
            assert (user['grants'], user['logins']) == ({'/': 'admin'}, ['sasl:super'])
