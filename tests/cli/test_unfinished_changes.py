# SPDX-License-Identifier: Apache-2.0
"""No program gets half of an import or an undo that takes several transactions."""
import json
import re
import shlex

import pytest
from kazoo.client import KazooClient

from harness.client import Client, expect
from harness.command import Curlew
from harness.formats import use_marks
from .meddler import meddler

COUNT = 1500


def lines(value, count=COUNT):
    return b'{"path":"/"}\n' + b''.join(b'{"path":"/%04d","data":"%s"}\n' % (number, value) for number in range(count))


class Shop:
    """A node on which all settings of /shop are 'old' at the zxid `good`."""

    def __init__(self, node, home):
        self.node, self.home, self.api = use_marks(node), home, Client(node.port)
        self.curlew = self.command(f'127.0.0.1:{node.port}')
        self.curlew('import', '-', '/shop', stdin=lines(b'old'))
        self.good = self.api.get('/shop').zxid

    def command(self, url):
        curlew = Curlew(url, home=self.home)
        curlew.environ['XDG_STATE_HOME'] = ''
        return curlew

    def values(self):
        """Returns the different values that a program would get, or None."""
        reply = self.api.get('/shop', view='object')
        return None if reply.status == 422 and reply.slug == 'unfinished-change' else set(expect(reply, 200).json.values())

    def limit(self, **limits):
        assert self.api.request('PUT', '/v1/quotas/shop', json.dumps(limits).encode()).status in (200, 201)

    def fail_halfway(self):
        self.limit(max_bytes=3 * COUNT + 1200)
        ended = self.curlew.run('import', '-', '/shop', stdin=lines(b'long'))
        assert ended.returncode != 0 and self.api.data('/shop/0000') == b'long' and self.values() is None
        self.limit(max_nodes=COUNT + 1)
        return ended

    def run_meddled(self, after_write, *words, **more):
        """Runs the command, and calls the function after each of its writes."""
        def fault(request):
            reply = request.ask()
            if request.changes:
                after_write()
            request.forward(reply)

        with meddler(self.node, fault) as url:
            return self.command(url).run(*words, **more)


@pytest.fixture
def shop(start, tmp_path):
    return Shop(start('--max-transaction-nodes', 1000), tmp_path)


def test_readers_get_the_old_values_or_the_new_ones(shop):
    for words, value in (['import', '-', '/shop'], 'new'), (['undo', '--to', shop.good, '/shop'], 'old'):
        seen = [shop.values()]
        ended = shop.run_meddled(lambda: seen.append(shop.values()), *words, stdin=lines(b'new'))
        assert ended.returncode == 0 and None in seen and seen[-1] == {value}, ended
        assert all(values is None or len(values) == 1 for values in seen)


def test_the_same_import_finishes_a_failed_one(shop):
    assert f'curlew undo --to {shop.good + 1} /shop' in shop.fail_halfway().stderr
    ended = shop.curlew.run('get', '--object', '/shop')
    assert (ended.returncode, ended.stdout) == (2, b'') and re.search(r'`curlew import - /shop #\w+` is unfinished', ended.stderr)
    shop.curlew('import', '--dry-run', '-', '/shop', stdin=lines(b'long'))
    assert shop.values() is None
    shop.curlew('import', '-', '/shop', stdin=lines(b'long'))
    assert shop.values() == {'long'}


def test_the_undo_that_the_message_names_goes_back(shop):
    shop.fail_halfway()
    detail = shop.api.get('/shop', view='object').json['detail']
    shop.curlew(*re.search('`curlew (undo .*?)`', detail)[1].split())
    assert shop.values() == {'old'}


def test_another_change_does_not_pass_the_half_on(shop, tmp_path):
    shop.fail_halfway()
    (tmp_path / 'fix').mkdir()
    (tmp_path / 'fix/0000').write_text('fix')
    ended = shop.curlew.run('import', '--yes', tmp_path / 'fix', '/shop')
    assert ended.returncode == 2 and 'nothing was changed' in ended.stderr and shop.api.data('/shop/0000') == b'long'
    assert shop.curlew.run('import', '-', '/shop', stdin=lines(b'few', 5)).returncode == 2
    shop.curlew('put', '/shop/0001', 'later')
    assert shop.curlew.run('undo', '--yes', '/shop').returncode == 2
    ended = shop.curlew.run('import', tmp_path / 'fix', '/')
    assert ended.returncode == 0 and 'is unfinished' in ended.stderr and shop.values() is None
    shop.curlew('import', '--delete', '--yes', tmp_path / 'fix', '/shop')
    assert shop.values() == {'fix'}


def test_an_import_without_changes_finishes_the_marks_that_it_replaces(shop):
    marks = [{'op': 'mark_unfinished', 'path': path, 'name': 'other'} for path in ('/shop', '/shop/0007')]
    expect(shop.api.multi(*marks), 200)
    shop.curlew('import', '--delete', '--yes', '-', '/shop', stdin=lines(b'old'))
    assert shop.values() == {'old'}


@pytest.mark.parametrize('subcommand', ['import', 'undo'])
def test_a_change_stops_when_another_has_taken_over(shop, subcommand):
    def take_over():
        if shop.values() is None:
            expect(shop.api.multi({'op': 'mark_unfinished', 'path': '/shop', 'name': 'other'}), 200)

    shop.curlew('import', '-', '/shop', stdin=lines(b'new'))
    words = ['-', '/shop'] if subcommand == 'import' else ['--to', shop.good, '/shop']
    ended = shop.run_meddled(take_over, subcommand, *words, stdin=lines(b'old'))
    assert ended.returncode == 2 and shop.values() is None and shop.api.data(f'/shop/{COUNT - 1}') == b'new', ended


def test_no_undo_ends_inside_an_import(shop):
    shop.curlew('import', '-', '/shop', stdin=lines(b'new'))
    for words in ['/shop'], ['--to', shop.good + 1, '/'], ['--to', shop.good, '--until', shop.good + 1, '/shop']:
        ended = shop.curlew.run('undo', '--yes', *words)
        assert ended.returncode == 2 and f'undo --to {shop.good} ' in ended.stderr and shop.values() == {'new'}
    shop.curlew('undo', '--yes', '--to', shop.good + 1, f'/shop/{COUNT - 1}')
    shop.curlew('undo', '--yes', '--to', shop.good + 2, '/shop')
    assert shop.values() == {'new'}


def test_no_undo_returns_to_a_failed_import_that_another_has_replaced(shop):
    shop.fail_halfway()
    half = shop.api.get('/shop').zxid
    shop.curlew('import', '--delete', '--yes', '-', '/shop', stdin=lines(b'old'))
    assert shop.curlew.run('undo', '--yes', '--to', half, '/shop').returncode == 2 and shop.values() == {'old'}


def test_no_export_copies_the_half(shop, tmp_path):
    def write_meanwhile(request):
        reply = request.ask()
        if 'view=tree' in request.path:
            shop.curlew('import', '-', '/shop', stdin=lines(b'new'))
        request.forward(reply)

    shop.fail_halfway()
    for path, into in ('/', '-'), ('/shop', tmp_path / 'copy'):
        ended = shop.curlew.run('export', path, into)
        assert (ended.returncode, ended.stdout) == (2, b'') and 'is unfinished' in ended.stderr and not (tmp_path / 'copy').exists()
    shop.curlew('import', '-', '/shop', stdin=lines(b'long'))
    with meddler(shop.node, write_meanwhile) as url:
        ended = shop.command(url).run('export', '/shop', '-')
    assert (ended.returncode, ended.stdout) == (2, b'') and 'has ended meanwhile' in ended.stderr
    assert '"old"' not in shop.curlew('export', '/shop', '-')


def test_the_plan_of_an_undo_that_was_taken_back_is_not_resumed(shop):
    shop.curlew('import', '-', '/shop', stdin=lines(b'n'))
    short = shop.api.get('/shop').zxid
    ended = shop.run_meddled(lambda: shop.values() or shop.limit(max_bytes=COUNT), 'undo', '--to', shop.good, '/shop')
    assert ended.returncode != 0 and shop.values() is None
    shop.curlew('undo', '--to', short, '/shop')
    shop.limit(max_nodes=COUNT + 1)
    shop.curlew('undo', '--to', shop.good, '/shop')
    assert shop.values() == {'old'}


def test_the_advice_can_be_pasted(shop):
    path = "/it's $new"
    expect(shop.api.multi({'op': 'create', 'path': path}, {'op': 'mark_unfinished', 'path': path, 'name': 'sync'}), 200)
    for words in ['get', '--object', path], ['export', path, '-']:
        advice = re.search('`curlew (undo .*?)`', shop.curlew.run(*words).stderr)[1]
        assert shlex.split(advice) == ['undo', '--to', str(shop.good), path]


def test_an_undo_can_delete_and_restore_its_top(shop):
    shop.curlew('undo', '--to', 0, '/shop')
    expect(shop.api.get('/shop', view='object'), 404)
    shop.curlew('undo', '--to', shop.good, '/shop')
    assert shop.values() == {'old'}


def test_zookeepers_clients_see_no_mark(shop):
    zookeeper, events = KazooClient(f'127.0.0.1:{shop.node.port}'), []
    zookeeper.start()
    try:
        before = zookeeper.get_children('/shop', events.append, include_data=True)
        shop.fail_halfway()
        assert zookeeper.get_children('/shop', include_data=True) == before and zookeeper.get('/shop/0000')[0] == b'long'
        shop.curlew('import', '-', '/shop', stdin=lines(b'long'))  # at max_nodes
        assert zookeeper.get_children('/shop', include_data=True) == before and events == []
    finally:
        zookeeper.stop()
        zookeeper.close()


def test_an_earlier_format_has_no_marks_and_the_import_says_so(curlew, top):
    assert 'format 21' not in curlew.run('import', '-', f'{top}/one', stdin=lines(b'v', 999)).stderr
    ended = curlew.run('import', '-', f'{top}/two', stdin=lines(b'v', 2500))
    assert ended.returncode == 0 and ended.stderr.count('format 21') == 1
    ended = curlew.run('undo', '--yes', f'{top}/two')
    assert ended.returncode == 1 and 'use --to' in ended.stderr
