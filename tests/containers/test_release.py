# SPDX-License-Identifier: Apache-2.0
"""Tries the files of `./dev release` on bare machines, with the commands of the manual."""
import json
import shutil
import tarfile

import pytest

from harness import released
from harness.examples import Shell, examples, execute, page
from harness.needs import need
from harness.node import environment
from .lib import engine
from .lib.machines import Machines
from .lib.project import Project
from .lib.reader import INSTALL, WORKSTATION, Reader, blocks, find_release, guide_with_certificates

UPGRADES = 'docs/upgrades-and-backups.md'
HOSTS = ('a', 'b', 'c')
# A writer, a reader of all changes and the holder of a lock. They run until the file `stop` exists.
LOAD = '''curlew put /load ''
curlew watch -rj /load >events 2>watch.log & watcher=$!
until curlew put /load/0 0 && sleep 0.2 && test -s events; do :; done
(n=0; until [ -e stop ]; do n=$((n + 1)); curlew put --new /load/$n $n >/dev/null || exit; echo $n >>written; done) 2>put.log & writer=$!
curlew lock /held sh -c 'touch held; until [ -e stop ]; do sleep 0.2; done' 2>lock.log & holder=$!
until [ -e held ]; do sleep 0.2; done'''
MORE_WRITES = 'n=$(wc -l <written); while kill -0 $writer && [ $(wc -l <written) -lt $((n + 10)) ]; do sleep 0.2; done'


@pytest.fixture(scope='module')
def files():
    """The directory with the files of a release."""
    need('docker')
    engine.run(str(engine.SOURCE / 'dev'), 'release', timeout_s=3 * engine.TIMEOUT_S)
    return engine.SOURCE / 'build/release'


@pytest.fixture
def old_packages(tmp_path):
    """The packages of the previous release, which its own `./dev package` builds once."""
    commit = released.commit_of(released.PREVIOUS)
    kept = released.tree(commit).with_suffix('.packages')
    if not kept.exists():
        released.require(commit)
        clone = tmp_path / 'old'
        engine.run('git', 'clone', '-q', '--no-checkout', str(engine.SOURCE), str(clone))
        engine.run('git', '-C', str(clone), 'checkout', '-q', commit)
        engine.run(str(clone / 'dev'), 'package')
        shutil.copytree(clone / 'build/packages', kept)
    return list(kept.glob('*.deb'))


@pytest.fixture
def machines(files):
    made = Machines()
    yield made
    made.close()


def check_complete(files):
    """Every file has a checksum, and the tarball has every file of the commit."""
    assert sorted((files / 'SHA256SUMS').read_text().split()[1::2]) == sorted(file.name for file in files.glob('*curlew*'))
    with tarfile.open(*files.glob('curlew-*.tar.xz')) as tarball:
        packed = {name.partition('/')[2] for name in tarball.getnames()}
    assert set(engine.run('git', '-C', str(engine.SOURCE), 'ls-tree', '-r', '--name-only', 'HEAD').splitlines()) - packed == set()


def publish(reader, files):
    """Gives the workstation a directory that stands for the site of the release."""
    reader.machines.copy(WORKSTATION, files, '/srv/release')
    reader.type('apt-get update && apt-get install curl xz-utils')


@pytest.mark.long
def test_the_packages_the_tarball_and_the_source_install_on_a_bare_machine(machines, files, tmp_path):
    check_complete(files)
    assert [file.name.partition('_linux_')[2] for file in sorted(files.glob('curlew_*_linux_*'))] == ['amd64.tar.gz', 'arm64.tar.gz']
    reader = Reader(machines, [], tmp_path)
    publish(reader, files)
    reader.type('cd && rm -r curlew')
    reader.type(find_release('/srv/release'))
    reader.follow(INSTALL, 'Debian packages')
    reader.type('curlew put /a 1 && curlew upgrade', ['Upgrade: ... the newest of this release.'])
    reader.follow(INSTALL, 'Remove the packages')
    reader.type('hash -r; ! command -v curlew curlewd && test ! -e /var/lib/private/curlew')

    for way, removal in (('The tarball for any Linux', 'Remove the tarball'), ('From source', 'Remove your own build')):
        reader.follow(INSTALL, way)
        reader.type('curlew put /a 2 && curlew get /a', ['2'])
        reader.follow(INSTALL, removal)
        reader.type('hash -r; ! command -v curlew curlewd')
    reader.type('! command -v autoconf automake aclocal m4 git')
    assert reader.untyped(INSTALL) == [command for title in ('Find the newest release', 'Containers') for command, _ in blocks(INSTALL, title)]
    reader.shell.close()


@pytest.mark.long
def test_the_loaded_image_runs_by_the_compose_file(files, tmp_path):
    (load, _), (unpack, _) = blocks(INSTALL, 'Containers')[0], blocks(INSTALL, 'From source')[0]
    start = examples(page('docs/compose.md'))[0][0].partition(' --build')[0]
    versioned = 'curlew:' + next(files.glob('curlew-image_*')).name.split('_')[1]
    engine.docker('image', 'rm', versioned)
    project = Project(f'curlew-test-loaded:{engine.TAG}')
    commands = [find_release(files).replace('~', str(tmp_path)), load.removesuffix('curlew') + project.image, unpack,
                start.replace('docker compose', ' '.join([*engine.compose_command(), '-p', project.name]))]
    shell = Shell(tmp_path, environment(CURLEW_IMAGE=project.image, CURLEW_ADDRESS=project.address))
    try:
        execute(shell, [(command, None) for command in commands])
        project.wait_healthy()
        assert project.client(1).put('/colour', 'blue').status == 201 and project.client(3).data('/colour') == b'blue'
        assert engine.inspect(project.container(1))['Image'] == engine.inspect(versioned)['Id']
        assert {f'curlew:{member["version"]}' for member in project.ask(1, '/v1/cluster').json['members']} == {versioned}
        project.check_logs()
    finally:
        shell.close()
        project.close()
        engine.docker('image', 'rm', project.image, check=False)


def check_load(reader):
    """Stops the clients of LOAD. No write has failed, the lock was never lost, and each write was reported once."""
    reader.type('touch stop; wait $writer || { cat put.log; false; }')
    reader.type('wait $holder || { cat lock.log; false; }')
    count = int(reader.shell.run('tail -n 1 written'))
    reader.type(f'timeout 60 sh -c "until grep -q \'\\"/load/{count}\\"\' events; do sleep 0.2; done"; kill $watcher')
    events = [json.loads(line) for line in reader.shell.run('cat events').splitlines()]
    created = [event['path'] for event in events if event['event'] == 'created' and event['path'] != '/load/0']
    assert count > 30 and created == [f'/load/{n}' for n in range(1, count + 1)]
    stored = {line['path']: line['data'] for line in map(json.loads, reader.shell.run('curlew export /load -').splitlines()[1:])}
    assert sorted(map(int, stored.values())) == list(range(count + 1))


@pytest.mark.long
def test_a_cluster_of_the_previous_release_is_upgraded_under_load(machines, files, old_packages, tmp_path):
    reader = Reader(machines, old_packages, tmp_path)
    machines.boot(*HOSTS)
    for example in guide_with_certificates():
        reader.type(*example)
    reader.type(LOAD)
    reader.type(MORE_WRITES)
    publish(reader, files)
    reader.type(find_release('/srv/release'))
    reader.type(*blocks(INSTALL, 'Debian packages')[0])
    reader.follow(UPGRADES, 'Upgrade a cluster')
    reader.type('cd ~/curlew-cluster')
    reader.type(MORE_WRITES)
    reader.await_voters(3)
    upgrade = json.loads(reader.shell.run('curlew api GET /v1/cluster/format'))
    assert upgrade['format'] == released.numbers_of(released.PREVIOUS)[0], 'the cluster has switched without a request'
    if upgrade['state'] != 'finished':
        reader.type(f'curlew upgrade --yes {upgrade["next_format"]}')
    reader.type('curlew upgrade', ['Upgrade: ... the newest of this release.'])
    reader.type(MORE_WRITES)
    check_load(reader)
    reader.type('CURLEW_TOKEN_FILE=web.token curlew get /web/colour', ['green'])
    for host in HOSTS:
        machines.run(host, 'apt-get remove curlewd curlew; test -s /var/lib/private/curlew/identity; test "$(systemctl is-active curlewd)" = inactive')
        machines.run(host, 'apt-get purge curlewd; test ! -e /var/lib/private/curlew')
    reader.shell.close()
