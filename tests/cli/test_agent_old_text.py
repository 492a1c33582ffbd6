# SPDX-License-Identifier: Apache-2.0
"""`curlew watch --into` leaves a service with its last good text."""
from harness.wait import wait_until
from .agents import service_fixture  # noqa: F401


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
