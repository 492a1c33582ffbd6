# SPDX-License-Identifier: Apache-2.0
"""A cluster with a shared secret. A node that knows the secret joins without an invitation, and any other node
learns why it is refused. Rolling restarts change the secret."""
from .members import start_founders, why

OLD, NEW, OTHER = 'the secret of yesterday', 'the secret of tomorrow', "another cluster's secret"


def write(path, *lines):
    path.touch(mode=0o600)
    path.write_text('\n'.join(lines))


def test_secret_admits_nodes_and_can_be_rotated(make_cluster, tmp_path):
    ours, other = tmp_path / 'ours', tmp_path / 'other'
    write(ours, OLD)
    write(other, OTHER)
    cluster = make_cluster(4, '--peer-secret', ours, initial=3)
    initial, fourth = start_founders(cluster), cluster[4]

    fourth.expected_faults = 'does not accept the secret'
    fourth.options = ['--peer-secret', other]
    fourth.spawn()
    cluster.wait(lambda: 'does not accept the secret' in why(fourth), 'the fourth says why it is not admitted')
    cluster.wait(lambda: any('does not accept the secret' in node.log_file.read_text() for node in initial),
                 'an initial member logs it too')
    assert len(initial[0].status()['members']) == 3
    fourth.kill()
    fourth.options = []
    fourth.spawn()
    cluster.wait_ready([fourth])

    fourth.terminate()

    for lines in ((OLD, NEW), (NEW, OLD), (NEW,)):
        write(ours, *lines)
        for node in initial:
            node.terminate()
            assert cluster.others(node, fourth)[0].ask('PUT', '/v1/znodes/meanwhile', b'').status in (200, 201)
            node.spawn()
            cluster.wait_ready([node])
    fourth.spawn()
    cluster.wait_ready()
    assert not any(secret in node.log_file.read_text() for node in cluster for secret in (OLD, NEW, OTHER))
    cluster.check_logs()
