# SPDX-License-Identifier: Apache-2.0
"""The element <curlew-value>."""
import json

from harness.browsers.pages import ELEMENTS, STATES, TEXTS, all_are, equals, shows, values
from harness.wait import wait_until

FIRST = f'{ELEMENTS}[0]'


def test_html_in_a_value_shows_as_text(cluster, dashboard, top):
    html = '<b>bold</b> &amp; <img src="/none" onerror="self.ran = true"><script>self.ran = true</script> é😀'
    cluster.put({top: html})
    tab = dashboard(values([top]))
    tab.wait(shows([html]))
    assert tab.run(f'[{FIRST}.childElementCount, "ran" in self]') == [0, False]


def test_the_first_content_stands_in_for_an_absent_value(cluster, dashboard, top):
    tab = dashboard(f'<curlew-value path="{top}"><i>none</i> yet</curlew-value>')
    tab.wait(shows(['none yet']))
    for text in ('here', '', 'none yet'):
        cluster.put({top: text})
        tab.wait(f'{shows([text])} && {FIRST}.childElementCount === 0')
        cluster.ask('DELETE', f'/v1/znodes{top}')
        tab.wait(f'{FIRST}.innerHTML === "<i>none</i> yet"')


def test_a_copied_element_does_not_keep_a_deleted_value(cluster, dashboard, top):
    cluster.put({top: 'value'})
    tab = dashboard(f'<curlew-value path="{top}">none</curlew-value>')
    tab.wait(shows(['value']))
    tab.run(f'document.body.innerHTML += "<p>"; document.body.append({FIRST}.cloneNode(true))')
    tab.wait(shows(['value', 'value']))
    cluster.ask('DELETE', f'/v1/znodes{top}')
    tab.wait(shows(['none', 'none']))


def test_the_state_is_loading_until_the_value_is_there(cluster, dashboard, top):
    cluster.put({top: 'value'})
    tab = dashboard()
    assert tab.run(f'''document.body.innerHTML = '<curlew-value path="{top}">wait</curlew-value>';
        [{STATES}, {TEXTS}]''') == [['loading'], ['wait']]
    tab.wait(shows(['value']))


def test_a_changed_path_replaces_the_value_at_once(cluster, dashboard, top):
    cluster.put({f'{top}/a': 'a', f'{top}/b': 'b'})
    tab = dashboard(f'<curlew-value path="{top}/a">none</curlew-value>{values([f"{top}/a"])}')
    tab.wait(shows(['a', 'a']))
    assert tab.run(f'{FIRST}.setAttribute("path", "{top}/b"); [{STATES}[0], {TEXTS}[0]]') == ['loading', 'none']
    tab.wait(shows(['b', 'a']))
    cluster.put({f'{top}/a': 'new a'})
    tab.wait(shows(['b', 'new a']))


def test_a_moved_element_goes_on_and_a_removed_one_ends_its_stream(cluster, dashboard, top):
    cluster.put({top: 'first'})
    tab = dashboard(f'<curlew-value path="{top}">none</curlew-value><p></p>')
    tab.wait(shows(['first']))
    assert tab.run(f'self.element = {FIRST}; document.querySelector("p").append(element); {TEXTS}') == ['first']
    cluster.put({top: 'moved'})
    tab.wait(shows(['moved']))

    tab.run('element.remove()')
    wait_until(lambda: not cluster.streams(), what='the end of the stream')
    cluster.put({top: 'removed'})
    assert tab.run(f'document.body.append(element); [{STATES}, {TEXTS}]') == [['stale'], ['moved']]
    tab.wait(shows(['removed']))
    cluster.ask('DELETE', f'/v1/znodes{top}')
    tab.wait(shows(['none']))


def test_the_client_can_be_set_late(cluster, visit, top):
    token, module = cluster.grant(top[1:], {top: 'read'}), f'{cluster.urls[0]}/curlew.js'
    cluster.put({top: 'value'})
    tab = visit(cluster.site.publish(f'<script type="module" src="{module}"></script>{values([top])}'))
    tab.wait(all_are('refused'), 30)
    tab.run(f'''import('{module}').then(({{Client, CurlewValue}}) => {{
        CurlewValue.client = new Client(undefined, {{token: {json.dumps(token)}}}); }})''')
    tab.wait(shows(['value']))


def test_forbidden_and_bad_paths_do_not_stop_the_others(cluster, dashboard, top):
    cluster.put({f'{top}/a': 'a', f'{top}/b': 'b', f'{top}-secret': 'secret'})
    tab = dashboard(values([f'{top}/a', f'{top}-secret', 'relative', f'{top}/b']))
    tab.wait(equals(STATES, ['live', 'refused', 'refused', 'live']))
    cluster.put({f'{top}/b': 'new b'})
    tab.wait(equals(TEXTS, ['a', '', '', 'new b']))

    cluster.grant(top[1:], {f'{top}/b': 'read', f'{top}-secret': 'read'})
    tab.wait(equals(f'[{STATES}, {TEXTS}]', [['refused', 'live', 'refused', 'live'], ['', 'secret', '', 'new b']]), 30)


def test_a_hidden_znode_is_denied_even_if_a_bookmark_cannot_name_all(cluster, dashboard, top):
    paths = [f'{top}/{number:03}' for number in range(110)]

    def set_lists(entry):
        cluster.ask('POST', '/v1/multi', {'ops': [{'op': 'set_acl', 'path': path, 'acl': [entry]} for path in paths[1:]]})

    cluster.put(dict.fromkeys(paths, 'value'))
    tab = dashboard(values(paths))
    tab.wait(shows(['value'] * 110))
    set_lists('world:anyone:cdwa')
    tab.wait(equals(f'[{STATES}, {TEXTS}]', [['live'] + ['denied'] * 109, ['value'] + [''] * 109]))
    set_lists('world:anyone:cdrwa')
    tab.wait(shows(['value'] * 110))
