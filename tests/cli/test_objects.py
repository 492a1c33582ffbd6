# SPDX-License-Identifier: Apache-2.0
"""`curlew get --object` and `curlew watch --object`."""
import json

import pytest

from harness.client import expect
from harness.command import Curlew
from harness.wait import wait_until
from .agents import service_fixture  # noqa: F401 pytest finds the fixture by its import
from .closed_site import Site
from .fake_node import node_that_replies


def text_of(values):
    return json.dumps(values, separators=(',', ':'), sort_keys=True)


def test_get_prints_the_object_or_nothing(curlew, top):
    curlew('put', f'{top}/db/port', '025')
    assert curlew('get', '--object', top) == curlew('get', '--object', '--json', top) == '{"db":{"port":"025"}}\n'
    curlew('put', f'{top}/z', '-', stdin=b'\xff')
    ended = curlew.run('get', '--object', top)
    assert (ended.returncode, ended.stdout) == (64, b'') and f'{top}/z has a value that is not UTF-8' in ended.stderr
    assert curlew.run('get', '--object', f'{top}/none').returncode == 1


@pytest.mark.deep
def test_a_transaction_of_300_znodes_is_one_reload(service, api, top):
    def write(value):
        values = {f'{number:03}': value for number in range(300)}
        expect(api.multi(*({'op': 'put', 'path': f'{top}/{name}', 'data': value} for name in values)), 200)
        return text_of(values)

    expect(api.put(top), 201)
    texts = [write('first')]
    service.agent('--object', top)
    for value in 'second', 'third':
        service.await_running(texts[-1])
        texts.append(write(value))
    service.await_running(texts[-1])
    assert service.begun() == texts


def test_the_file_never_has_half_of_a_transaction(service, api, top):
    expect(api.put(top), 201)
    seen = set()

    def write_and_look():
        number = str(api.get('/').zxid)
        expect(api.multi(*({'op': 'put', 'path': f'{top}/{name}', 'data': number} for name in 'abcdefgh')), 200)
        if service.file.exists():
            seen.add(service.file.read_text())
        return len(seen) > 50

    write_and_look()
    service.watch('--object', top, '--into', service.file)
    wait_until(write_and_look, 60, every_s=0)
    assert {(len(values), len(set(values.values()))) for values in map(json.loads, seen)} == {(8, 1)}


@pytest.mark.deep
def test_the_file_stays_while_the_subtree_is_no_object(service, curlew, top):
    curlew('put', f'{top}/a', '1')
    service.agent('--object', top)
    service.await_running('{"a":"1"}')
    curlew('put', f'{top}/z', '-', stdin=b'\xff')
    service.await_error(f'{top}/z has a value that is not UTF-8')
    curlew('put', f'{top}/a', '2')
    curlew('rm', '-r', top)
    service.await_error(f'{top} does not exist')
    assert service.text() == '{"a":"1"}'
    curlew('put', f'{top}/a', '3')
    service.await_running('{"a":"3"}')
    assert service.begun() == ['{"a":"1"}', '{"a":"3"}']


@pytest.mark.deep
def test_an_agent_waits_for_a_hidden_znode_and_says_so_once(service, start, tmp_path):
    site = Site(start('--access', 'closed'), tmp_path)
    site.root('put', '/app/secret', 's')
    site.root('api', 'PUT', '/v1/acl/app/secret', '{"acl":["sasl:other:cdrwa"]}')
    service.agent('--object', '/app', by=site.curlew)
    service.await_error('/app/secret is hidden from you')
    site.root('put', '/app/a', '1')
    wait_until(lambda: len(site.sent(rb'view=object')) >= 3)
    assert not service.file.exists()
    site.root('api', 'PUT', '/v1/acl/app/secret', '{"acl":["world:anyone:cdrwa"]}')
    service.await_running('{"a":"1","secret":"s"}')
    assert service.errors().count('is hidden') == 1
    site.root('user', 'web', '/other=read')
    assert site.curlew.run('watch', '--object', '/app', '--', 'cat').returncode == 77


def test_a_change_that_the_filter_drops_runs_no_command(service, curlew, top):
    curlew('put', f'{top}/a', '1')
    service.agent('--object', top, '--filter', 'tee -a filtered | cut -c 1-8')
    service.await_running('{"a":"1"')
    curlew('put', f'{top}/z', 'other')
    wait_until(lambda: 'other' in (service.home / 'filtered').read_text())
    curlew('put', f'{top}/a', '2')
    service.await_running('{"a":"2"')
    assert len(service.begun()) == 2


@pytest.mark.parametrize('words', ['', '--filter cat', '--into f --group', '--into f -r', '--into f --least 1'])
def test_options_that_do_not_fit_are_refused(curlew, words):
    ended = curlew.run('watch', '--object', '/app', *words.split())
    assert ended.returncode == 64 and '--object' in ended.stderr


@pytest.mark.parametrize('words', ['get', 'watch --into f'])
def test_a_path_that_an_unset_variable_has_shortened_is_refused(curlew, words):
    ended = curlew.run(*words.split(), '--object', '/apps/')
    assert ended.returncode == 64 and 'is a variable not set' in ended.stderr


def test_a_filter_that_prints_nothing_leaves_the_file_unless_it_says_so(service, curlew, top):
    curlew('put', f'{top}/a', '1')
    service.file.write_text('precious')
    service.watch('--object', top, '--into', service.file, '--filter', 'no-such-program | cat')
    service.await_error('the filter printed nothing')
    service.await_error('trying again')
    assert service.text() == 'precious'
    service.watch('--object', top, '--into', service.file, '--filter', 'sed d && echo')
    wait_until(lambda: service.file.read_text() == '\n')


def test_a_command_without_dashes_keeps_its_option_object(service, curlew, top):
    curlew('put', top, 'x')
    service.watch(top, 'sh', '/dev/stdin', '--object')
    curlew('put', top, 'echo "$1" >got')
    wait_until(lambda: (service.home / 'got').exists() and (service.home / 'got').read_text() == '--object\n')


@pytest.mark.parametrize('words, status', [('get --object /app', 64), ('watch --object /app -- cat', 64), ('run /app -- true', 125)])
def test_the_error_of_a_node_that_lacks_the_view_is_shown(tmp_path, words, status):
    detail = '"view" must be data, stat, children or tree'
    with node_that_replies(lambda _: (400, {'type': '/problems/bad-query', 'detail': detail})) as old:
        ended = Curlew(old, home=tmp_path).run(*words.split())
    assert ended.returncode == status and detail in ended.stderr
