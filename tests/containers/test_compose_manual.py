# SPDX-License-Identifier: Apache-2.0
"""Types docs/compose.md, with Debian 12's docker-compose and with a current Compose."""
import json
import re
import shutil

import pytest

from harness.cluster_keys import described
from harness.wait import wait_until
from .lib import engine
from .lib.project import DEADLINE_S, NODES, Project, current_compose
from .lib.typist import Typist, damage

# A short Dockerfile stands in for the real one, whose base image needs a registry.
DOCKERFILE = 'FROM %s\nLABEL built=again\n'
DOCKER = '#!/bin/sh\n[ "$1" = compose ] || exec %s "$@"\nshift\nexec %s "$@"\n'
BOTH = pytest.mark.parametrize('site', ['installed', 'current'], indirect=True)


class Site(Typist):
    def __init__(self, image, directory, compose):
        self.project = Project(image)
        self.old = compose == ['docker-compose']
        (directory / 'bin').mkdir()
        (directory / 'bin/docker').write_text(DOCKER % (shutil.which('docker'), ' '.join([shutil.which(compose[0]), *compose[1:]])))
        (directory / 'bin/docker').chmod(0o755)
        super().__init__('docs/compose.md', 'sh', directory, self.on_project, DOCKER_BUILDKIT='0', CURLEW_IMAGE=self.project.name,
                         CURLEW_ADDRESS=self.project.address)
        (self.checkout / 'docker/Dockerfile').write_text(DOCKERFILE % image)
        (self.checkout / 'docker/.env').write_text(f'COMPOSE_PROJECT_NAME={self.project.name}\n')

    def on_project(self, commands):
        """Replaces the names of the image and the volumes, and the address."""
        commands = re.sub(r'(?<=tag )curlew|curlew(?=:before|_\$n|-key| new-cluster| -m 400)', self.project.name, commands)
        commands = commands.replace('127.0.0.1', self.project.address)
        return commands.replace(' --wait', '') if self.old else commands

    def curlew(self, arguments, node=1):
        return self.output(f'docker compose exec -T n{node} curlew {arguments}')

    def serves(self, colour):
        """Waits until the three nodes vote in one cluster, and checks their value."""
        self.project.wait_ready()
        wait_until(lambda: [line.split('\t')[4] for line in self.curlew('members').splitlines()] == ['voting'] * 3, DEADLINE_S, 'all vote')
        assert [self.curlew('get /colour', node) for node in NODES] == [colour] * 3
        assert len({json.loads(self.curlew('api /v1/cluster', node))['cluster_id'] for node in NODES}) == 1
        self.project.check_logs()

    def on_volumes(self, script):
        return self.output(f"docker compose run --rm -T --entrypoint sh restore -c '{script}'")

    def files(self):
        return self.on_volumes('find . ! -path "*/live/*" -type f -exec md5sum {} + | sort; find . -maxdepth 2 | sort')

    def lose(self, *nodes):
        for node in nodes:
            self.type(f'docker compose rm -fs n{node} && docker volume rm {self.project.volume(node)}')

    def close(self):
        super().close()
        self.project.close()
        engine.docker('volume', 'rm', f'{self.project.name}-key', *map(self.project.volume, range(1, 6)), check=False)
        engine.docker('image', 'rm', self.project.name, f'{self.project.name}:before', check=False)


@pytest.fixture
def site(image, tmp_path, request):
    made = Site(image, tmp_path, current_compose() if getattr(request, 'param', '') == 'current' else engine.compose_command())
    try:
        made.type(*made.blocks('Start a cluster')[0])
        yield made
    finally:
        made.close()


def test_the_cluster_is_upgraded_and_restored_after_down_v(site):
    site.type(*site.blocks('Start a cluster')[1])
    site.project.wait_ready()
    site.follow('Upgrade the containers', 'Make a backup')
    assert (site.home / 'monday').stat().st_mode & 0o077 == 0
    site.type('docker compose down -v')
    site.follow('Restore a backup')
    site.project.wait_ready()


@pytest.mark.long
def test_the_cluster_grows_and_shrinks(site):
    site.follow('Five containers')
    assert site.project.container(4) is None and site.project.container(5) is None
    site.serves('blue')


@pytest.mark.long
def test_nothing_is_restarted_while_a_node_is_down(site):
    site.type('docker compose stop n3')
    wait_until(lambda: 'is not well' in site.curlew('status || true'), DEADLINE_S, 'the loss is noticed')
    before = site.project.container(1)
    assert 'is not well' in site.output(site.blocks('Upgrade the containers')[0][0])
    assert site.project.container(1) == before


@pytest.mark.long
@BOTH
def test_a_backup_replaces_the_data_of_all_nodes_unless_it_is_refused(site):
    site.follow('Make a backup')
    site.curlew('put /colour red')
    site.serves('red')
    (commands, _), = site.blocks('Restore a backup')
    assert 'a node still runs in n2' in site.refused(commands.replace('compose stop', 'compose stop n1 n3'))

    site.type('docker compose stop')
    before = site.files()
    damage(site.home / 'monday')
    assert 'nothing has changed' in site.refused(commands)
    assert site.files() == before
    damage(site.home / 'monday')
    site.follow('Restore a backup')
    site.serves('blue')

    old = site.on_volumes('echo n?/checkpoint-archive/*').split()
    assert len(old) == 3
    site.type(f'docker compose stop && docker compose run --rm -T restore {" ".join(old)} && docker compose up -d')
    site.serves('red')
    site.follow('Delete the old data')
    assert 'archive' not in site.files()


@pytest.mark.long
@BOTH
def test_a_damaged_backup_after_down_v_starts_no_empty_cluster(site):
    site.follow('Make a backup')
    site.type('docker compose down -v')
    damage(site.home / 'monday')
    assert 'nothing has changed' in site.refused(site.blocks('Restore a backup')[0][0])
    assert site.project.container(1) is None
    damage(site.home / 'monday')
    site.follow('Restore a backup')
    site.serves('blue')


@pytest.mark.long
@BOTH
def test_the_last_volume_gives_a_new_cluster(site):
    site.serves('blue')
    site.lose(1, 2)
    site.type('docker compose up -d n2 && docker compose stop')  # n2 has waited with an empty volume, and n1 has none
    (commands, _), = site.blocks('Recover from a lost quorum')
    before = site.files()
    assert 'node 2 belonged to the cluster' in site.refused(commands.replace('1,2', '1'))
    assert 'nothing has changed' in site.refused(commands.replace('restore n3', 'restore n2'))
    assert site.files() == before
    site.follow('Recover from a lost quorum')
    site.serves('blue')


@pytest.mark.long
def test_an_interrupted_restore_is_finished_by_the_same_lines(site):
    """A `cp` that fails ends the script after it has emptied the only volume with data."""
    site.serves('blue')
    site.lose(1, 2)
    (commands, _), = site.blocks('Recover from a lost quorum')
    site.refused(commands.replace('run --rm', 'run --rm -v /dev/null:/usr/bin/cp:ro'))
    assert 'was interrupted' in site.refused('docker compose run --rm -T n1')
    assert 'finished the restore' in site.output(commands)
    site.serves('blue')


@pytest.mark.long
@BOTH
def test_one_key_gives_tls_and_the_other_lines_keep_working(site):
    site.follow('TLS')
    assert site.project.client(1).get('/').json['type'].endswith('tls-required')
    assert [each for each in site.checkout.rglob('*') if each.is_file() and b'PRIVATE KEY' in each.read_bytes()] == []
    site.project.wait_ready()
    for node in NODES:
        described(site.home / 'curlew-prod/prod-browser.pem', site.project.address, 2180 + node)
    site.follow('Upgrade the containers', 'Five containers', 'Make a backup')
    site.type('docker compose down -v')
    site.follow('Restore a backup')
    site.serves('blue')
    assert site.project.client(1).get('/').json['type'].endswith('tls-required')

    site.type('docker compose stop')
    assert '/key/cluster.key' in site.refused('docker compose -f compose.yaml run --rm -T n1')


@pytest.mark.long
def test_curlew_in_the_containers_has_a_token_only_on_request(site):
    """A node's own root token would be refused by the other nodes."""
    site.serves('blue')
    assert site.output('docker compose exec -T -e CURLEW_URL=n2 n1 curlew get /colour') == 'blue'
    site.type('echo CURLEW_CONTAINER_TOKEN_FILE=/data/live/root-token >>.env && docker compose up -d')
    site.serves('blue')
    assert site.curlew('whoami').startswith('root')
