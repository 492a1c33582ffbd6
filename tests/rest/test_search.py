# SPDX-License-Identifier: Apache-2.0
"""`view=tree&contains=TEXT`: what a search finds, where its pages end, and what it must not reveal."""
import base64
import fnmatch
import random

import pytest

from harness.client import expect, target
from harness.closed import Closed
from harness.pace import patience
from harness.processes import processor_s
from .helpers import pages, plant, protect

MEGABYTE = 1_000_000


def search(api, path, text, **query):
    return [node for page in pages(api, path, view='tree', contains=text, **query) for node in page['nodes']]


def paths(api, path, text, **query):
    return [node['path'] for node in search(api, path, text, **query)]


def place(api, top, value, text):
    """Stores the value, and returns the line number and excerpt at which a search finds `text`, or None if it does
    not."""
    expect(api.put(top, value), 200)
    return next(((node['line'], node['excerpt']) for node in search(api, top, text) if 'line' in node), None)


def cursors(api, path, text):
    """Returns the paths at which the pages of a search end."""
    return [base64.urlsafe_b64decode(page['next'] + '==')[1:].decode()
            for page in pages(api, path, view='tree', contains=text) if 'next' in page]


# ---- Results -------------------------------------------------------------------------------------

def test_an_item_says_where_the_text_is(api, top):
    for name, value in (('Limits', 'none'), ('both-limit', 'LIMIT'), ('other', ''), ('value', '{\n  "limit": 5\n}')):
        expect(api.put(f'{top}/{name}', value), 201)
    found = search(api, top, 'limit')
    assert [node.pop('stat') for node in found] == [api.stat(node['path']) for node in found]
    assert found == [{'path': top + '/Limits', 'in_path': True},
                     {'path': top + '/both-limit', 'in_path': True, 'line': 1, 'excerpt': 'LIMIT'},
                     {'path': top + '/value', 'line': 2, 'excerpt': '  "limit": 5'}]


@pytest.mark.parametrize('text, names', [
    ('config/pay', ['config/payments']), ('CONFIG', ['config']), ('config/', []), ('ö/ö', ['config/payments/ö/öl']),
    ('ments/Ö/öL', ['config/payments/ö/öl']), ('/config/payments', ['config/payments']), ('/', [])])
def test_a_match_in_a_path_reaches_into_the_last_name(api, top, text, names):
    expect(api.put(top + '/config/payments/ö/öl/x', parents=True), 201)
    assert paths(api, top + '/config', text) == [f'{top}/{name}' for name in names]


def test_a_search_from_the_root_leaves_out_what_an_export_leaves_out(api):
    assert '/zookeeper/quota' not in paths(api, '/', 'quota')
    assert paths(api, '/zookeeper', 'quota') == ['/zookeeper/quota']


def test_a_znode_without_a_value_is_found_by_its_name(api, top):
    expect(api.multi({'op': 'create', 'path': top + '/void', 'data': None}), 200)
    assert paths(api, top, 'VOID') == [top + '/void']


def test_detail_adds_what_an_export_has(api, top):
    expect(api.post(top + '/hour', 'needle', ttl='1h'), 201)
    expect(api.put(top + '/zeros', b'needle\n' + bytes(100_000)), 201)
    for query in ({}, {'encoding': 'base64'}):
        exported = api.get(top, view='tree', detail='data', **query).json['nodes'][1:]
        assert search(api, top, 'needle', detail='data', **query) == [{**node, 'line': 1, 'excerpt': 'needle'} for node in exported]


def test_case_is_ignored_in_several_alphabets(api, top):
    ranges = ((0x20, 0x130), (0x132, 0x17f), (0x1a0, 0x1a2), (0x1af, 0x1b1), (0x218, 0x21c), (0x386, 0x3cf), (0x400, 0x557), (0x1e00, 0x1eff))
    capitals = ''.join(chr(each) for first, end in ranges for each in range(first, end) if chr(each).isupper())
    for first in range(0, len(capitals), 60):
        upper = capitals[first:first + 60]
        lower = ''.join(each.lower() for each in upper)
        assert place(api, top, upper, lower) == (1, upper)
        assert place(api, top, lower, upper) == (1, lower)
    assert place(api, top, 'οδός', 'ΟΔΌΣ') == (1, 'οδός')


@pytest.mark.parametrize('value, text', [('[', '{'), ('@', '`'), ('×', '÷'), ('ä', 'a'), ('ā', 'Ă'), ('x1', 'x?'), ('x1', 'x*'),
                                         (b'\xc4', 'Ä'), (b'\xff', '\ufffd'), (b'q\xffq', 'qq'), (b'q\0q', 'qq')])
def test_other_characters_differ(api, top, value, text):
    assert place(api, top, value, text) is None


@pytest.mark.parametrize('value, text, line, excerpt', [
    ('one\r\ntwo Q\r\nthree q', 'q', 2, 'two Q'),
    ('\n\nq', 'q', 3, 'q'),
    ('one\ntwo\nthree', 'o\nth', 2, 'two'),
    ('\nq', '\nq', 1, ''),
    ('a' * 500 + 'QQ' + 'b' * 500, 'qq', 1, 'a' * 99 + 'QQ' + 'b' * 99),
    ('q' + 'b' * 500, 'q', 1, 'q' + 'b' * 199),
    ('a' * 500 + 'q\nb', 'q', 1, 'a' * 199 + 'q'),
    ('😀' * 500 + 'q' + '日' * 500, 'q', 1, '😀' * 24 + 'q' + '日' * 33),
    ('😀' * 500 + 'q', 'q', 1, '😀' * 49 + 'q'),
    ('a' + 'q' * 600, 'q' * 500, 1, 'q' * 200),
    (b'\0\xe2q\x80\xf0\x9f', 'q', 1, '\0\ufffdq\ufffd\ufffd\ufffd'),
    (b'\xff' * 500 + b'q' + b'\x80' * 500, 'q', 1, '\ufffd' * 33 + 'q' + '\ufffd' * 33),
], ids=range(12))
def test_the_excerpt_is_the_line_of_the_first_match(api, top, value, text, line, excerpt):
    assert place(api, top, value, text) == (line, excerpt)


def naive_search(values, top, text, depth, pattern):
    """Yields (path, whether the path matches, line or None) for each znode that a search must find."""
    text = text.lower()
    for path in sorted(values, key=lambda path: path.encode().split(b'/')):
        name = path.rpartition('/')[2]
        if path.count('/') - top.count('/') > depth or not fnmatch.fnmatchcase(name, pattern):
            continue
        in_path = any(path.lower().endswith(text, 0, len(path) - cut) for cut in range(len(name)))
        value = values[path].decode(errors='replace').lower()
        line = value.count('\n', 0, value.index(text)) + 1 if text in value else None
        if in_path or line:
            yield path, in_path, line


@pytest.mark.parametrize('seed', range(3))
def test_pages_find_what_a_naive_search_finds(api, top, seed):
    chance = random.Random(seed)
    letters = 'aaAAbBäÄЯя日'
    pieces = [each.encode() for each in letters * 6 + '\n/'] + [b'\xff', b'\xc3', b'\0']
    values = {top: b''}
    while len(values) < 120:
        path = chance.choice(list(values)) + '/' + ''.join(chance.choices(letters, k=chance.randint(1, 4)))
        values[path] = b''.join(chance.choices(pieces, k=chance.choice((0, 5, 50, 600))))
        api.put(path, values[path])
    for _ in range(25):
        text = ''.join(chance.choices(letters + '/', k=chance.randint(1, 6)))
        depth, pattern = chance.choice((2, 100, 100)), chance.choice(('*', '*', '*a*', '??'))
        query = {'depth': depth, 'limit': chance.choice((3, 20, 1000)), **({'match': pattern} if pattern != '*' else {})}
        found = search(api, top, text, **query)
        assert [(node['path'], 'in_path' in node, node.get('line')) for node in found] == \
            list(naive_search(values, top, text, depth, pattern)), (text, query)
        for node in (node for node in found if 'line' in node):
            assert len(node['excerpt'].encode()) <= 200 and text.lower() in node['excerpt'].lower()
            assert node['excerpt'] in values[node['path']].decode(errors='replace').split('\n')[node['line'] - 1]


# ---- Refusals ----------------------------------------------------------------------------------------

@pytest.mark.parametrize('query, named', [
    ('contains=a', 'view=tree'), ('view=children&contains=a', 'view=tree'), ('view=stat&contains=a', 'view=tree'),
    ('view=tree&contains', '1 to 500'), ('view=tree&contains=', '1 to 500'), ('view=tree&contains=' + 'x' * 501, '1 to 500'),
    ('view=tree&contains=%ff', 'UTF-8'), ('view=tree&contains=%00', 'NUL'), ('view=tree&contains=a&contains=b', 'more than once'),
    ('view=tree&contains=a&wait=1s', 'wait'), ('view=tree&contains=a&at=1', '"at"')], ids=lambda text: text[:32])
def test_a_search_that_makes_no_sense_is_refused(api, top, query, named):
    assert named in expect(api.request('GET', f'{target(top)}?{query}'), 400, 'bad-query').json['detail']


def test_an_export_as_lines_is_not_searched(api, top):
    reply = api.get(top, {'Accept': 'application/x-ndjson'}, view='tree', detail='data', contains='a')
    assert 'contains' in expect(reply, 400, 'bad-query').json['detail']


def test_a_search_below_a_missing_znode_is_404(api, top):
    expect(api.get(top + '/missing', view='tree', contains='a'), 404)


# ---- The work limit of a page --------------------------------------------------------------------

@pytest.mark.parametrize('query', [{}, {'match': '9'}])
def test_a_page_ends_after_four_mebibytes(api, top, query):
    for number in range(10):
        expect(api.put(f'{top}/{number}', b'a' * (MEGABYTE - 1) + (b'q' if number == 9 else b'a')), 201)
    got = [page['nodes'] for page in pages(api, top, view='tree', contains='aq', **query)]
    assert len(got) >= 3 and got[0] == []
    assert [node['path'] for page in got for node in page] == [top + '/9']


def test_a_text_that_almost_matches_everywhere_costs_no_more_than_another(daemon, api, top):
    expect(api.put(top, b'a' * MEGABYTE), 200)

    def cost(text):
        before = processor_s(daemon)
        for _ in range(5):
            assert search(api, top, text) == []
        return processor_s(daemon) - before

    usual = cost('qq')
    for text in ('a' * 499 + 'q', 'q' + 'a' * 499, 'a' * 250 + 'q' + 'a' * 249):
        assert cost(text) < 10 * usual + patience(0.05)


def test_long_names_end_pages_and_each_page_gets_further(api, top):
    names = [f'{number:03}' + 'a' * 497 for number in range(40)]
    plant(api, top, names)
    got = list(pages(api, top, view='tree', contains='039a', match='*' + 'a' * 250 + 'b'))
    assert len(got) > 1 and not any(page['nodes'] for page in got)
    assert paths(api, top, '039' + 'A' * 497) == [f'{top}/{names[39]}']


def test_a_cursor_outlives_its_znode(api, top):
    plant(api, top, ['q1', 'q1/q2', 'q3'])
    page = api.get(top, view='tree', contains='q', limit=1).json
    expect(api.delete(top + '/q1', recursive=True), 204)
    assert [node['path'] for node in api.get(top, view='tree', contains='q', cursor=page['next']).json['nodes']] == [top + '/q3']


# ---- Access ------------------------------------------------------------------------------------------

@pytest.fixture
def closed(start):
    return Closed(start('--access', 'closed'))


def test_a_search_finds_only_what_an_export_shows(closed):
    for path in ('/t/key-acl/child', '/t/key-none/below/granted', '/t/open', '/u'):
        expect(closed.root.put(path, 'key', parents=True), 201)
    for path in ('/t/key-acl', '/t/key-none', '/t/key-none/below'):
        expect(closed.root.put(path, 'key'), 200)
    expect(protect(closed.root, '/t/key-acl', 'sasl:other:cdrwa'), 200)
    ann = closed.user('ann', {'/t': 'read', '/t/key-none': 'none', '/t/key-none/below/granted': 'read'})
    for query in ({}, {'limit': 1}, {'detail': 'data'}, {'match': '*'}):
        assert paths(ann, '/t', 'key', **query) == ['/t/open']
    assert len(paths(closed.root, '/t', 'key')) == 6
    assert paths(ann, '/t/key-none/below/granted', 'key') == ['/t/key-none/below/granted']
    for path in ('/', '/u', '/t/key-none', '/t/key-acl'):
        expect(ann.get(path, view='tree', contains='key'), 403)
    for inside in (b'/t/key-none', b'/t/key-none/a', b'/t/key-none/below'):
        cursor = base64.urlsafe_b64encode(b'\1' + inside).decode().rstrip('=')
        assert {node['path'] for node in ann.get('/t', view='tree', contains='key', cursor=cursor).json['nodes']} <= {'/t/open'}


def test_a_cursor_reveals_neither_hidden_names_nor_hidden_sizes(closed):
    hidden = [f'/t/{number}' for number in range(6)]
    for path in hidden:
        expect(closed.root.put(path + '/secret', b'a' * MEGABYTE, parents=True), 201)
        expect(closed.root.put(path, b'a' * MEGABYTE), 200)
    ann = closed.user('ann', {'/t': 'read', **dict.fromkeys(hidden, 'none')})
    assert len(cursors(closed.root, '/t', 'q')) >= 2
    # A busy machine can end any page early, but not every time.
    for _ in range(50):
        ends = cursors(ann, '/t', 'q')
        assert set(ends) <= {'/t', *hidden}
        if not ends:
            return
    raise AssertionError('hidden values count as work of a page')
