# SPDX-License-Identifier: Apache-2.0
"""`curlew watch --into` leaves a service with its last good text."""
import os

import pytest

from harness.wait import wait_until
from .agents import service_fixture  # noqa: F401
from .entries import join, members


def test_apply_old_runs_the_command_for_the_restored_text(curlew, top, service):
    service.file.write_text('good', encoding='utf-8')
    curlew('put', top, 'bad')
    service.agent('--apply-old', top)
    service.await_error('trying again in')
    service.await_running('good')
    assert service.begun()[:2] == ['bad', 'good']


def test_a_failure_names_apply_old(curlew, top, service):
    service.file.write_text('good', encoding='utf-8')
    curlew('put', top, 'bad')
    service.agent(top)
    service.await_error('add --apply-old')
    assert 'good' not in service.begun()
    assert curlew.run('watch', '--apply-old', top, 'true').returncode == 64


def test_a_znode_that_returns_as_a_mere_parent_does_not_empty_the_file(curlew, top, service):
    service.file.write_text('text', encoding='utf-8')
    service.mark.touch()
    curlew('put', top, 'text')
    service.agent(top)
    service.await_running('text')
    curlew('rm', top)
    curlew('put', f'{top}/port', '80')
    wait_until(lambda: 'created again as a parent' in service.errors() or service.text() == '')
    assert service.text() == 'text' and service.begun() == ['text']
    curlew('put', top, '')
    service.await_running('')


def test_a_deleted_subtree_that_a_member_and_a_lock_create_again_leaves_the_file(curlew, top, service):
    curlew('put', f'{top}/port', '80')
    service.watch('--object', top, '--into', service.file, '--report', f'{top}-status')
    wait_until(service.text)
    curlew('rm', '-r', top)
    curlew('api', 'POST', f'/v1/locks{top}/locks/job?ttl=10m', 'host')
    join(curlew, f'{top}/web', 'a:80')
    wait_until(lambda: 'created again without settings' in str(members(curlew, f'{top}-status')) or 'web' in service.text())
    assert service.text() == '{"port":"80"}' and service.errors().count('created again without settings') == 1
    curlew('put', f'{top}/port', '81')
    wait_until(lambda: '"81"' in service.text())


@pytest.mark.parametrize('words', [['--object'], []])
def test_a_restarted_agent_leaves_the_file_of_a_deleted_znode(curlew, top, service, words):
    service.file.write_text('{"port":"80"}', encoding='utf-8')
    os.utime(service.file, (1, 1))
    join(curlew, f'{top}/web', 'a:80')
    service.watch(*words, top, '--into', service.file)
    wait_until(lambda: 'created again' in service.errors() or 'port' not in service.text())
    assert service.text() == '{"port":"80"}'
    curlew('put', top, '')
    wait_until(lambda: 'port' not in service.text())


@pytest.mark.parametrize('restarts', [False, True])
def test_the_deletion_of_the_last_setting_empties_the_file(curlew, top, service, restarts):
    curlew('put', f'{top}/port', '80')
    agent = service.watch('--object', top, '--into', service.file)
    wait_until(service.text)
    if restarts:
        service.kill(agent)
    curlew('rm', f'{top}/port')
    if restarts:
        service.watch('--object', top, '--into', service.file)
    wait_until(lambda: service.text() == '{}')


@pytest.mark.parametrize('words, old', [([], '{"web":{"member-0000000007":"b:80"}}'), (['--filter', 'cat'], '{"a":"default"}')])
def test_a_subtree_that_only_has_groups_is_always_followed(curlew, top, service, words, old):
    service.file.write_text(old, encoding='utf-8')
    os.utime(service.file, (1, 1))
    join(curlew, f'{top}/web', 'first:80')
    service.watch('--object', top, '--into', service.file, *words)
    wait_until(lambda: 'first:80' in service.text())
    curlew('rm', '-r', top)
    join(curlew, f'{top}/web', 'a:80')
    wait_until(lambda: 'a:80' in service.text())
