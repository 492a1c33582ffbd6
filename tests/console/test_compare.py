# SPDX-License-Identifier: Apache-2.0
"""Comparing a subtree ("here") with another path, a file or another cluster ("there"), and taking lines from there."""
import json
import urllib.parse

import pytest

from harness.browsers.chromium import Tab
from harness.client import Client, expect
from harness.closed import Closed
from harness.node import Daemon
from .hands import button, click, has, labelled, log_in, reach, shows

STATUS = has('.compare [role=status]')


@pytest.fixture(scope='module')
def near(module_path):
    node = Daemon(module_path / 'near').start()
    yield node
    node.stop()


@pytest.fixture(scope='module')
def far(module_path):
    node = Closed(Daemon(module_path / 'far', '--access', 'closed').start())
    yield node
    node.server.stop()


@pytest.fixture
def api(near):
    client = Client(near.port)
    yield client
    client.close()


@pytest.fixture
def visit(browser, near):
    """Returns a function that opens a console. The test fails if a page reports an error."""
    tabs = []

    def open_tab(place, port=near.port):
        tabs.append(browser.open(f'http://127.0.0.1:{port}/console/#{place}'))
        tabs[-1].show()
        return tabs[-1]

    yield open_tab
    browser.call('Storage.clearCookies')
    for tab in tabs:
        tab.close()
    assert not [complaint for tab in tabs for complaint in tab.complaints]


def fill(client, top, values):
    for path, value in values.items():
        assert client.put(top + path, value, parents=True).status in (200, 201)


def address(path, other):
    return f'compare{path}?with={urllib.parse.quote(other, safe="")}'


def compared(visit, api, top, here, there):
    fill(api, f'{top}/prod', here)
    fill(api, f'{top}/staging', there)
    tab = visit(address(f'{top}/prod', f'{top}/staging'))
    tab.wait(shows('There: '))
    return tab


def status(tab):
    return tab.run(f'{STATUS}.textContent')


def take(tab, text, section='section'):
    """Clicks the button of the first row or heading that contains `text`."""
    tab.run(f'[...document.querySelectorAll(".compare {section} > *")].find((row) => row.querySelector("button") && '
            f'row.textContent.includes({json.dumps(text)})).querySelector("button").click()')


def confirm(tab):
    click(tab, has('dialog .end'))


def save(tab):
    button(tab, 'Save')
    confirm(tab)
    tab.wait(shows('Saved. '))


def give_cookie(visit, client):
    tab = visit('compare/', client.port)
    tab.wait(has('nav'))
    login = json.dumps({'method': 'POST', 'headers': {'Authorization': client.authorization}})
    assert tab.run(f'fetch("/v1/login", {login}).then((reply) => reply.status)') == 204


def give_file(tab, file):
    tab.wait(has('[type=file]'))
    picker = tab.call('Runtime.evaluate', expression=has('[type=file]'))['result']['objectId']
    tab.call('DOM.setFileInputFiles', files=[str(file)], objectId=picker)


def window_of(tab):
    """Returns the window that `tab` has opened."""
    browser = tab.browser
    tab.wait(shows('Agree in the other window'))
    found = [each['targetId'] for each in browser.call('Target.getTargets')['targetInfos'] if each.get('openerId') == tab.target]
    session = browser.call('Target.attachToTarget', targetId=found[0], flatten=True)['sessionId']
    window = browser.tabs[session] = Tab(browser, found[0], session)
    window.show()
    return window


def test_only_differences_are_shown(visit, api, top):
    expect(api.request('POST', f'/v1/locks{top}/prod/same?ttl=60s'), 200)
    tab = compared(visit, api, top, {'/same': 'x', '/old': 'o', '/layout': '{"a":1}', '/bytes': b'\xff\x01', '/text': '1\n2\n3\nfour\n5\n6\nseven'},
                   {'/same': 'x', '/new/deep': 'n', '/layout': '{ "a": 1 }\n', '/bytes': b'\xff\x02', '/text': '1\n2\n3\nFOUR\n5\n6\nseven'})
    assert status(tab) == '8 znodes, 3 different, 1 only here, 2 only there, 2 equal.'
    text = tab.text()
    assert all(part in text for part in ('only the layout differs', 'binary values differ', 'FOUR'))
    assert 'seven' not in text and '/prod/same' not in text
    for name in ('/bytes', '/new/deep', '/layout'):
        take(tab, name)
    assert api.data(f'{top}/prod/bytes') == b'\xff\x01'
    save(tab)
    assert [api.data(f'{top}/prod/{name}') for name in ('bytes', 'new/deep', 'layout')] == [b'\xff\x02', b'n', b'{ "a": 1 }\n']
    assert api.stat(f'{top}/prod/bytes')['mzxid'] == api.stat(f'{top}/prod/new/deep')['mzxid']


TAKEN = [  # here, there, the lines to take, the result
    ('{"a":1.50,"b":2,"c":3}', '{"a": 1, "b": 12345678901234567890.0}', ['"b"'], '{"a":1.50,"b":12345678901234567890.0,"c":3}'),
    ('{\r\n\t"a" : 1\r\n}\r\n', '{"a":1,"b":[1,2]}', ['"b"'], '{\r\n\t"a" : 1,\r\n\t"b" : [1,2]\r\n}\r\n'),
    ('{"a": 1, "b": 2}', '{"a":1,"c":3}', ['"c"'], '{"a": 1, "c": 3, "b": 2}'),
    ('{\n  "a": [\n    1\n  ],\n  "b": 2\n}', '{"a":[1]}', ['"b"'], '{\n  "a": [\n    1\n  ]\n}'),
    ('{"a":{"x":1},"b":"},"}', '{"n":0,"a":{"x":2},"b":"},"}', ['"n"', '"x"'], '{"n":0,"a":{"x":2},"b":"},"}'),
    ('a: 1\r\nb: 2\nc: 3', 'a: 1\nb: 2\nc: 4\nd: 5', ['d: 5'], 'a: 1\r\nb: 2\nc: 3\r\nd: 5'),
    ('{"a":1}', '{"a":1,"n":{"x":1,"y":2}}', ['"x"'], '{"a":1,"n":{"x":1,"y":2}}'),
    ('{"a":1,"b":2,"c":3}', '{"c":4,"a":1,"b":2}', ['"c"'], '{"a":1,"b":2,"c":4}'),
    ('host: a\ntimeout: 1\n', 'timeout: 2\nhost: a\n', ['timeout: 2'], 'host: a\ntimeout: 2\n'),
    ('gone\nb=1\n', 'b=2\n', ['gone'], 'b=1\n'),
    ('a=1\nb=1\r\nc=1\n', 'a=1\nb=1\nc=2\n', ['c=2'], 'a=1\nb=1\r\nc=2\n'),
]


def test_taking_a_line_keeps_the_formatting_of_the_rest(visit, api, top):
    tab = compared(visit, api, top, *({f'/{i:02}': case[side] for i, case in enumerate(TAKEN)} for side in (0, 1)))
    for i, (_, _, lines, _) in enumerate(TAKEN):
        for line in lines:
            take(tab, line, f'section:nth-of-type({i + 1})')
    save(tab)
    assert [api.data(f'{top}/prod/{i:02}').decode() for i in range(len(TAKEN))] == [case[3] for case in TAKEN]


def test_the_result_is_shown_and_checked(visit, api, top):
    tab = compared(visit, api, top, {'/a.yaml': 'a: 1\n'}, {'/a.yaml': 'a: *b\n'})
    take(tab, '*b')
    button(tab, 'Save')
    tab.wait(shows('This is not valid YAML. Line 1') + ' && ' + labelled('Save 1 znode anyway'))


def test_a_missing_parent_comes_with_its_value(visit, api, top):
    tab = compared(visit, api, top, {'': ''}, {'/db': 'its value', '/db/pool': '5'})
    take(tab, '/db/pool')
    button(tab, 'Save')
    tab.wait(labelled('Save 2 znodes'))
    confirm(tab)
    tab.wait(shows('Saved. '))
    assert [api.data(f'{top}/prod/{name}') for name in ('db', 'db/pool')] == [b'its value', b'5']


def test_a_concurrent_change_stays_and_brings_a_new_question(visit, api, top):
    tab = compared(visit, api, top, {'/a': 'x=1\ny=1', '/b': 'b1'}, {'/a': 'x=2\ny=1', '/b': 'b2'})
    take(tab, 'x=2')
    take(tab, 'b2')
    button(tab, 'Save 2 znodes')
    tab.wait(has('dialog .end'))
    fill(api, top, {'/prod/a': 'x=1\ny=2', '/prod/b': 'theirs'})
    confirm(tab)
    tab.wait(shows('Look again') + ' && ' + shows('replace theirs with b2'))
    assert api.data(f'{top}/prod/a') == b'x=1\ny=2'
    confirm(tab)
    tab.wait(shows('Saved. '))
    assert [api.data(f'{top}/prod/{name}') for name in 'ab'] == [b'x=2\ny=2', b'theirs']


def test_staged_changes_can_be_reverted_and_are_not_lost_silently(visit, api, top):
    tab = compared(visit, api, top, {'': 'one'}, {'': 'two'})
    take(tab, 'two')
    button(tab, 'Swap')
    button(tab, 'Go back')
    tab.wait(f'!{has("dialog")} && location.hash.startsWith("#compare{top}/prod")')
    take(tab, 'two')
    button(tab, 'Swap')
    tab.wait(shows(f'Here: {top}/staging'))


def test_a_sibling_is_offered_and_keys_alone_take_a_line(visit, api, top):
    fill(api, top, {'/prod/limits': 'max=1', '/staging/limits': 'max=2', '/test/other': ''})
    tab = visit(f'compare{top}/prod/limits')
    reach(tab, f'{top}/staging/limits')
    assert f'{top}/test' not in tab.text()
    reach(tab, '←')
    reach(tab, 'Save')
    tab.wait(has('dialog .end'))
    reach(tab, 'Save')
    tab.wait(shows('Saved. 1 znode, 1 equal.'))
    assert api.data(f'{top}/prod/limits') == b'max=2'


def test_a_truncated_listing_shows_no_false_differences(visit, api, top):
    fill(api, top, {'/prod/a': '', '/prod/z': 'z'})
    for first in range(0, 6000, 1000):
        expect(api.multi(*({'op': 'create', 'path': f'{top}/prod/a/{first + i:04}'} for i in range(1000))), 200)
    tab = compared(visit, api, top, {}, {'/a/5099': '', '/z': 'z'})
    assert status(tab).startswith('5,000 znodes, 4,998 only here, 2 equal. Others are not compared')
    assert 'The first 100 are shown' in status(tab)


def test_a_long_line_is_shown_where_it_differs(visit, api, top):
    """The API exports a value with this many quotes in base64."""
    here, there = (json.dumps([''] * 80000 + [word] + [''] * 80000) for word in ('before', 'after'))
    tab = compared(visit, api, top, {'': here}, {'': there})
    assert 'before' in tab.text() and len(tab.text()) < 5000
    take(tab, 'after')
    save(tab)
    assert api.data(f'{top}/prod').decode() == there


def test_grants_limit_what_is_compared_and_offered(visit, far, top):
    fill(far.root, top, {'/prod/secret/a': 's', '/prod/open': '1', '/staging/secret/a': 's', '/staging/open': '2'})
    give_cookie(visit, far.who_may({top: 'read', f'{top}/prod/secret': 'none'}))
    tab = visit(address(f'{top}/prod', f'{top}/staging'), far.server.port)
    tab.wait(shows('may not be read here'))
    assert status(tab) == '4 znodes, 1 different, 2 not readable, 1 equal.'
    assert not tab.run(has('.compare section button'))


@pytest.mark.parametrize('encoding, end', [('utf-8', '\n'), ('utf-8-sig', '\r\n\r\n'), ('utf-16', '\r\n')])
def test_an_export_is_compared(visit, api, top, tmp_path, encoding, end):
    fill(api, top, {'/a': 'grün', '/b': 'b'})
    lines = api.request('GET', f'/v1/znodes{top}?view=tree&detail=data', headers={'Accept': 'application/x-ndjson'}, check=False).body.decode()
    (tmp_path / 'then').write_bytes(lines.replace('\n', end).encode(encoding))
    api.put(f'{top}/a', 'rot')
    tab = visit(f'compare{top}')
    give_file(tab, tmp_path / 'then')
    tab.wait(shows('3 znodes, 1 different, 2 equal.') + ' && ' + shows(f'{top} in then'))
    take(tab, 'grün')
    save(tab)
    assert api.data(f'{top}/a').decode() == 'grün'


def test_a_file_with_an_invalid_line_is_refused(visit, top, tmp_path):
    tab = visit(f'compare{top}')
    for i, line in enumerate(['{"path":"/a/../b","data":""}', '{"path":"/ab","data":""}', '{"path":"/a/b","data":{}}', '{"path":"/a/b"}',
                              '{"path":"/a/b","denied":true,"data":1}', '{"path":"/a/b","data":"61","encoding":"hex"}', '{"path":"/a/b","da']):
        (tmp_path / str(i)).write_text('{"path":"/a","data":""}\n' + line)
        give_file(tab, tmp_path / str(i))
        tab.wait(shows('Entry 2 is not a line of an export'))
        tab.press('Escape')
        tab.wait(f'!{has("dialog")}')


def test_a_read_only_console_offers_no_change(visit, api, top):
    tab = compared(visit, api, top, {'': 'one'}, {'': 'two'})
    tab.run('localStorage.changes = "off"')
    try:
        button(tab, 'Swap')
        tab.wait(shows(f'Here: {top}/staging'))
        assert not tab.run(has('.compare section button'))
    finally:
        tab.run('delete localStorage.changes')


def test_another_cluster_sends_after_login_and_consent(visit, api, far, top):
    fill(api, top, {'/a': 'near'})
    fill(far.root, '/there', {'/a': 'far'})
    origin = f'http://127.0.0.1:{far.server.port}'
    tab = visit(f'compare{top}')
    tab.wait('document.activeElement.matches(".compare input")')
    tab.type(f'{origin}/console/#/there')
    tab.press('Enter')
    reach(tab, 'Ask')
    window = window_of(tab)
    log_in(window, far.who_may({'/there': 'read'}).token)
    send = labelled(f'Send to http://127.0.0.1:{api.port}')
    window.wait(shows('2 znodes at /there') + f' && !{send}.disabled')
    assert window.run(f'dispatchEvent(new Event("blur")), {send}.disabled')
    tab.run('postMessage({name: "itself", lines: []}, "*")')
    window.wait(f'!{send}.disabled')
    assert 'There: ' not in tab.text()
    window.run(f'setTimeout(() => {send}.click())')
    tab.show()
    reach(tab, '←')
    assert f'There: /there in 127.0.0.1:{far.server.port}' in tab.text()
    save(tab)
    assert api.data(f'{top}/a') == b'far'
    visit('compare/elsewhere').wait(labelled(origin))


def test_only_the_named_origin_gets_the_subtree(visit, near, far):
    tab = visit(address('/zookeeper', f'http://localhost:{near.port}'))
    reach(tab, 'Ask')
    window = window_of(tab)
    window.wait(labelled('Send'))
    named = f'http://127.0.0.1:{far.server.port}'
    window.run(f'location.hash = "#share/zookeeper?to={named}"')
    window.wait(f'!{labelled(f"Send to {named}")}.disabled')
    tab.run('self.got = []; addEventListener("message", ({data}) => got.push(data))')
    button(window, 'Send')
    window.run('opener.postMessage("last", "*")')
    tab.wait('got.length')
    assert tab.run('got') == ['last']
    tab.wait(shows('The reply is not an export'))
    tab.complaints = [each for each in tab.complaints if 'postMessage' not in each]


def test_a_closed_or_blocked_window_is_reported(visit, far):
    tab = visit(address('/', f'http://127.0.0.1:{far.server.port}/v1/znodes/a?raw'))
    reach(tab, 'Ask')
    window_of(tab).close()
    tab.wait(shows('The window was closed. If that console is too old or off'))
    tab.run('self.open = () => null')
    button(tab, 'Ask')
    tab.wait(shows('blocked the window'))


def test_one_line_can_be_reverted_after_take_all(visit, api, top):
    tab = compared(visit, api, top, {'': 'a=1\nb=1'}, {'': 'a=2\nb=2'})
    button(tab, 'Take all')
    take(tab, 'b=2')
    save(tab)
    assert api.data(f'{top}/prod') == b'a=2\nb=1'


def test_taken_lines_that_are_not_shown_are_not_lost(visit, api, top):
    here, there = ('\n'.join(f'{i}={word}' for i in range(2001)) for word in ('old', 'new'))
    tab = compared(visit, api, top, {'': here}, {'': there})
    button(tab, 'Take all')
    take(tab, '0=new')
    tab.wait(shows('Take back the whole value'))
    tab.press('Escape')
    tab.wait(f'!{has("dialog")}')
    save(tab)
    assert api.data(f'{top}/prod').decode() == there


def test_a_refused_retry_does_not_say_that_nothing_was_saved(visit, api, top):
    """The first attempt is applied, but its reply is lost."""
    tab = compared(visit, api, top, {'': 'one'}, {'': 'two'})
    take(tab, 'two')
    tab.run('''(() => {
        const {fetch} = self;
        let attempts = 0;
        self.fetch = async (url, more) => {
            if (more?.method !== 'POST') return fetch(url, more);
            const refusal = {type: '/v1/problems/no-auth', outcome: 'not_applied', detail: 'ask an operator'};
            if (attempts++) return Response.json(refusal, {status: 403, headers: {'X-Zxid': '1'}});
            await fetch(url, more);
            throw new TypeError('no answer');
        };
    })()''')
    button(tab, 'Save')
    confirm(tab)
    tab.wait(shows('ask an operator'))
    assert api.data(f'{top}/prod') == b'two' and 'It may have been done' in tab.text()


def test_null_is_not_empty(visit, api, top):
    expect(api.multi({'op': 'create', 'path': f'{top}/staging', 'data': None}), 200)
    tab = compared(visit, api, top, {'': ''}, {})
    take(tab, 'null and empty values differ')
    save(tab)
    assert status(tab) == 'Saved. 1 znode, 1 equal.'


def test_the_button_says_what_is_not_copied(visit, api, top):
    closed = {'acl': ['ip:127.0.0.1:r']}
    kinds = {'both': {**closed, 'ttl_ms': 600000}, 'open': closed, 'plain': {}}
    expect(api.multi(*({'op': 'create', 'path': f'{top}/staging/{name}', 'data': 'x', 'parents': True, **kind} for name, kind in kinds.items())), 200)
    tab = compared(visit, api, top, {'/open': ''}, {})
    beside = tab.run('[...document.querySelectorAll(".compare h2 button")].map((each) => each.previousSibling.textContent)')
    assert beside == ['will be copied without its access list and TTL', 'will be copied without its access list', 'only there']


def test_a_write_grant_below_the_top_allows_changes_only_there(visit, far, top):
    fill(far.root, top, {'/prod/a': '1', '/prod/b': '1', '/staging/a': '2', '/staging/b': '2'})
    give_cookie(visit, far.who_may({top: 'read', f'{top}/prod/b': 'write'}))
    tab = visit(address(f'{top}/prod', f'{top}/staging'), far.server.port)
    button(tab, 'Take all')
    save(tab)
    assert [far.root.data(f'{top}/prod/{name}') for name in 'ab'] == [b'1', b'2']


def test_back_leaves_a_comparison_that_was_submitted_twice(visit, api, top):
    fill(api, top, {'/prod': 'one', '/staging': 'two'})
    tab = visit(f'compare{top}/prod')
    tab.wait('document.activeElement.matches(".compare input")')
    tab.type(f'{top}/staging')
    tab.press('Enter')
    tab.wait(shows('two'))
    api.put(f'{top}/staging', 'three')
    tab.press('Enter')
    tab.wait(shows('three'))
    take(tab, 'three')
    tab.run('history.back()')
    button(tab, 'Discard changes')
    tab.wait(f'location.hash === "#compare{top}/prod" && !{shows("There: ")} && !{has(".compare input")}.value')


def test_a_dropped_file_may_leave_out_parents(visit, api, top):
    fill(api, top, {'/a/b': 'one'})
    tab = visit(f'compare{top}')
    tab.wait(has('.compare'))
    lines = json.dumps('{"path":"/x","data":""}\n{"path":"/x/a/b","data":"two"}')
    tab.run(f'self.dataTransfer = new DataTransfer(); dataTransfer.items.add(new File([{lines}], "dropped"));'
            f'{has(".compare")}.dispatchEvent(new DragEvent("drop", {{dataTransfer}}))')
    tab.wait(shows('There: /x in dropped'))
    assert status(tab) == '2 znodes, 1 different, 1 equal.'


def test_the_headings_name_the_cluster(alone):
    node = alone('--cluster-name', 'shop:red')
    node.look(address('/a', '/b')).wait(shows('Here: /a in shop') + ' && ' + shows('There: /b in shop'))
    node.look(f'share/a?to=http://127.0.0.1:{node.port}').wait(shows('at /a in shop'))


def test_a_path_that_hides_its_target_is_not_shared(visit, near):
    visit(f'share/public/../zookeeper?to=http://127.0.0.1:{near.port}').wait(shows('is not a path'))


def test_a_taken_line_is_marked_and_saved_with_ctrl_s(visit, api, top):
    tab = compared(visit, api, top, {'': 'a = 1'}, {'': 'a = 2'})
    button(tab, '←')
    tab.wait(f'getComputedStyle({has(".pair .theirs")}).textDecorationLine === "line-through"')
    tab.press('s', control=True)
    confirm(tab)
    tab.wait(shows('Saved.'))
    assert api.data(f'{top}/prod') == b'a = 2'


def test_a_cluster_can_be_named_by_host_and_port_alone(visit):
    visit(address('/', 'staging.example:2181')).wait(labelled('Ask http://staging.example:2181'))
