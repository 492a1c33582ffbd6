# SPDX-License-Identifier: Apache-2.0
"""Types docs/compose.md, for a cluster with a unique name and address."""
import itertools
import json
import re
import shutil

from harness.examples import Shell, examples, execute, section
from harness.wait import wait_until
from . import engine
from .project import DEADLINE_S, NODES, Project
from .typist import Typist

# A short Dockerfile stands in for the real one, whose base image needs a registry.
DOCKERFILE = 'FROM %s\nLABEL release=%d\n'
DOCKER = '#!/bin/sh\n[ "$1" = compose ] || exec %s "$@"\nshift\nexec %s "$@"\n'


class Site(Typist):
    """The page's blocks run in a shell that ends at the first error: dash with the old Compose, and bash with a current one."""

    def __init__(self, image, directory, compose):
        self.project = Project(image)
        self.old = compose == ['docker-compose']
        (directory / 'bin').mkdir()
        (directory / 'bin/docker').write_text(DOCKER % (shutil.which('docker'), ' '.join([shutil.which(compose[0]), *compose[1:]])))
        (directory / 'bin/docker').chmod(0o755)
        super().__init__('docs/compose.md', 'sh', directory, self.on_project, DOCKER_BUILDKIT='0', CURLEW_IMAGE=self.project.name,
                         CURLEW_ADDRESS=self.project.address)
        self.strict = Shell(directory, self.environ, ('dash', '-e') if self.old else ('bash', '-eo', 'pipefail'), self.shell.deadline_s)
        self.strict.run(f'cd {self.checkout}')
        self.releases = itertools.count()
        self.adapt(self.checkout)

    def adapt(self, checkout):
        self.renew(checkout)
        (checkout / 'docker/.env').write_text(f'COMPOSE_PROJECT_NAME={self.project.name}\n')

    def renew(self, checkout):
        """Makes the next build give another image."""
        (checkout / 'docker/Dockerfile').write_text(DOCKERFILE % (self.project.image, next(self.releases)))

    def on_project(self, commands):
        """Replaces the names of the image and the volumes, and the address."""
        commands = re.sub(r'curlew(?=:before|_\$n|_n1|_default|-key| new-cluster| -m 400)', self.project.name, commands)
        commands = commands.replace('127.0.0.1', self.project.address)
        return commands.replace(' --wait', '') if self.old else commands

    def blocks(self, title):
        """Leaves out the blocks of subsections."""
        found = examples(section(self.text, title).partition('\n### ')[0])
        assert found, title
        return found

    def run(self, commands, expected=None):
        execute(self.strict, [(commands, expected)], self.adapted)
        assert self.strict.status == 0, f'{commands}\n{self.strict.stderr()[-4000:]}'

    def follow(self, *titles):
        for title in titles:
            for block in self.blocks(title):
                self.run(*block)

    def upgrade(self):
        """Upgrades in the same folder, so without the block that copies the settings."""
        self.renew(self.checkout)
        for block in self.blocks('Upgrade the containers')[1:]:
            self.run(*block)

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
        self.strict.close()
        self.project.close()
        engine.docker('volume', 'rm', f'{self.project.name}-key', *map(self.project.volume, range(1, 6)), check=False)
        engine.docker('image', 'rm', self.project.name, f'{self.project.name}:before', check=False)
