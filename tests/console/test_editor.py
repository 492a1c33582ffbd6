# SPDX-License-Identifier: Apache-2.0
"""The editor: line numbers, confirmations, the diff before saving, and drafts that survive a reload or the failure
of a node."""
import json
import signal

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from .hands import button, has, hold, opened_by, reach, shows, write

FIELD = has('textarea.field')
LIMITS = {'currency': 'EUR', 'daily': 250000, 'notify': ['oncall', 'a, b: c'], 'review_above': 11000}
DRAFTS = 'Object.keys(sessionStorage).filter((key) => key.startsWith("draft")).length'


@pytest.fixture
def edit(api, top, look):
    """Returns a function that stores a value at `top` and opens its editor."""
    def open_editor(value):
        expect(api.put(top, value), 200)
        tab = look(top)
        tab.wait(shows('Version 1'))
        tab.press('e')
        tab.wait(FIELD)
        return tab
    return open_editor


def save(tab):
    tab.press('s', control=True)


def reload(tab):
    """Reloads the page without the browser's confirmation dialog, which would block it."""
    tab.run('self.old = true; dispatchEvent(new Event("beforeunload")); Event.prototype.preventDefault = () => {}; location.reload()')
    tab.wait('!self.old')


def test_broken_json_is_saved_only_after_a_question(api, top, edit):
    tab = edit('{\n  "a": 1\n}')
    write(tab, '{\n  "a": \n}')
    button(tab, 'Line 2: a value is missing')
    assert tab.run(f'[{has(".numbers .gone")}.textContent, {FIELD}.selectionStart]') == ['2', 8]
    for _ in range(2):
        save(tab)
        tab.wait(shows('not valid JSON'))
    for key in (' ', 'Enter'):
        tab.press(key)
    save(tab)
    reach(tab, 'Save anyway')
    tab.wait(shows('Version 2') + f' && !{FIELD}')
    assert api.data(top) == b'{\n  "a": \n \n}'
    tab.press('e')
    write(tab, '{"still": }')
    tab.wait(shows('Line 1: a value is missing'))
    save(tab)
    tab.wait(shows('Version 3'))


def test_the_name_of_a_new_znode_selects_its_syntax_check(api, top, look):
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('n')
    tab.wait(has('.name'))
    tab.type('new.yaml')
    write(tab, 'a: b: c')
    save(tab)
    tab.wait(shows('not valid YAML'))
    reload(tab)
    tab.wait(shows('Your draft is back') + f' && {has(".name")}.value === "new.yaml" && {FIELD}.value === "a: b: c"')
    write(tab, 'a: b')
    save(tab)
    tab.wait(f'location.hash === "#{top}/new.yaml" && !{DRAFTS}')
    assert api.data(f'{top}/new.yaml') == b'a: b'


def test_a_name_cannot_lead_out_of_its_parent(api, top, look):
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('n')
    tab.wait(has('.name'))
    tab.type('../outside')
    save(tab)
    tab.wait(shows('are not names'))


def test_take_both_asks_if_the_result_is_broken(api, top, edit):
    tab = edit('a: &one 1\nb: 2\n')
    write(tab, 'a: &one 1\nb: *one\n')
    api.put(top, 'a: 1\nb: 2\n')
    save(tab)
    tab.wait(shows('Take both'))
    for _ in range(2):
        save(tab)
        tab.wait(shows('not valid YAML. Line 2'))
    button(tab, 'Save anyway')
    tab.wait(shows('Version 3'))
    assert api.data(top) == b'a: 1\nb: *one\n'


def test_escape_asks_once(edit):
    tab = edit('one')
    write(tab, 'two')
    tab.press('Escape')
    tab.wait(has('dialog[open]'))
    tab.run('[...document.querySelectorAll("button")].find((each) => each.textContent.startsWith("Cancel")).click()')
    assert tab.run('document.querySelectorAll("dialog").length') == 1
    reach(tab, 'Discard')
    tab.wait(f'!{FIELD} && !{DRAFTS}')


def test_the_difference_is_shown_while_typing(edit):
    tab = edit('a\nb\nc')
    tab.wait(shows('No change.'))
    write(tab, 'a\nnew\nc')
    tab.wait(shows('Save changes 1 line') + f' && {has(".ahead .diff")}.textContent === "bnew"')
    write(tab, 'a\nb \nc')
    tab.wait(shows('only white space'))


@pytest.mark.parametrize('separators', [(',', ':'), (', ', ': ')])
def test_one_line_json_is_edited_as_several_lines_and_saved_as_one(api, top, edit, separators):
    before = json.dumps(LIMITS, separators=separators) + '\n'
    tab = edit(before)
    lines = tab.run(f'{FIELD}.value')
    assert lines.count('\n') == 5
    write(tab, lines.replace('11000', '12000'))
    api.put(top, before.replace('EUR', 'CHF'))
    save(tab)
    button(tab, 'Take both')
    tab.wait(shows('Version 3'))
    assert api.data(top).decode() == before.replace('11000', '12000').replace('EUR', 'CHF')
    tab.press('e')
    button(tab, 'Format')
    tab.wait(shows('only white space'))
    save(tab)
    tab.wait(shows('Version 4'))
    assert api.data(top).count(b'\n') == 5


def test_the_editor_opens_at_a_word_with_its_line_number(look):
    tab = look('cluster')
    tab.wait(shows('nodes agree'))
    text = ('wide ' * 100 + '\n') * 300 + 'the Word (a)\n' + 'more\n' * 300
    what = {'page': '/x', 'path': '/x', 'create': True, 'text': text, 'select': 'word (A'}
    at, number = tab.run(f'''import("./edit.js").then(async ({{openEdit}}) => {{
        const article = document.createElement("article");
        document.querySelector("main").replaceChildren(article);
        openEdit(article, {{setRequest() {{}}}}, {json.dumps(what)}, () => {{}});
        await new Promise((done) => {FIELD}.addEventListener("scroll", done));
        const y = {FIELD}.getBoundingClientRect().top + 12 + 300 * 20 - {FIELD}.scrollTop + 10;
        return [{FIELD}.selectionStart, document.elementFromPoint(article.getBoundingClientRect().left + 40, y).textContent];
    }})''')
    assert (at, number) == (text.index('\nmore'), '301')


@pytest.mark.parametrize('value', ['some word ' * 99000, ''.join(f'line {i}\n' for i in range(100000))[:999000], json.dumps([{'id': i} for i in range(65000)])],
                         ids=['one line', 'many lines', 'json'])
def test_a_long_value_is_edited_in_parts(api, top, edit, value):
    """A browser needs a quarter of a second per keystroke if the field holds a megabyte."""
    tab = edit(value)
    tab.run(f'{has("[type=range]")}.focus()')
    tab.press('End')
    tab.wait(f'{FIELD}.textLength < 50000 && {FIELD}.value.endsWith({json.dumps(value[-1])})')
    start = tab.run(f'{FIELD}.value.split("\\n")[0]')
    if start.startswith('line'):
        assert int(tab.run(f'{has(".numbers p")}.textContent')) == int(start[5:]) + 1 + tab.run(f'Math.floor({FIELD}.scrollTop / 20)')
    tab.run(f'{FIELD}.focus(); {FIELD}.selectionStart = {FIELD}.selectionEnd = {FIELD}.textLength - 1')
    tab.type(', 0')
    tab.wait(shows('Save changes'))
    save(tab)
    tab.wait(shows('Version 2') + f' && !{FIELD}')
    assert api.data(top).decode() == f'{value[:-1]}, 0{value[-1]}'


def test_a_draft_survives_a_reload_and_still_finds_conflicts(api, top, edit):
    tab = edit('a\nb\nc')
    write(tab, 'mine\nb\nc')
    api.put(top, 'a\nb\ntheirs')
    reload(tab)
    tab.wait(shows('Your draft is back. You began with version 1') + ' && ' + shows('Version 2 was saved'))
    save(tab)
    button(tab, 'Take both')
    tab.wait(shows('Version 3') + f' && !{DRAFTS}')
    assert api.data(top) == b'mine\nb\ntheirs'


@pytest.mark.parametrize('arrived', [False, True])
def test_a_reload_during_a_save_saves_once(api, top, edit, arrived):
    tab = edit('one')
    write(tab, 'two')
    hold(tab, 'PUT', top)
    save(tab)
    tab.wait('held.length')
    if arrived:
        api.put(top, 'two')
    reload(tab)
    if not arrived:
        tab.wait(shows('It may have been saved'))
        save(tab)
    tab.wait(shows('Version 2') + f' && !{FIELD} && !{DRAFTS}')
    assert (api.data(top), api.stat(top)['version']) == (b'two', 2)


def test_a_full_storage_is_reported(edit):
    tab = edit('one')
    tab.run('for (let size = 1 << 23, i = 0; size > 64;) try { sessionStorage[`filler ${i++}`] = "x".repeat(size); } catch { size >>= 1; }')
    write(tab, 'two' * 100)
    tab.wait(shows('cannot keep a draft'))


def test_a_node_that_hangs_is_reported_while_saving(api, nodes, top, edit):
    tab = edit('one')
    write(tab, 'two')
    nodes[0].process.send_signal(signal.SIGSTOP)
    try:
        save(tab)
        tab.wait(shows('No answer yet') + ' && ' + shows('Copy your text') + f' && {FIELD}.value === "two"')
    finally:
        nodes[0].process.send_signal(signal.SIGCONT)
    tab.wait(shows('Version 2') + f' && !{FIELD}')
    assert (api.data(top), api.stat(top)['version']) == (b'two', 2)


def test_a_draft_moves_to_another_node_and_is_saved_once(api, nodes, top, edit):
    expect(api.request('PUT', '/v1/cluster/leader', b'{"id":3}'), 200)
    tab = edit('one')
    tab.wait(shows('nodes agree'))
    write(tab, 'precious')
    hold(tab, 'PUT', top)
    save(tab)
    tab.wait('held.length')
    nodes[0].kill()
    try:
        tab.run('release()')
        tab.wait(shows('Continue at'), 15)
        with opened_by(tab, '[...document.querySelectorAll("#tide a")].find((link) => link.text === "n2").click()') as new:
            new.wait(shows(f'This draft came from {tab.run("origin")}') + f' && {FIELD}.value === "precious"')
            assert new.run('location.href') == f'http://{nodes[1].host}:{nodes[1].port}/console/#{top}'
            assert (api.data(top), tab.run(f'{FIELD}.value')) == (b'one', 'precious')
            save(new)
            new.wait(shows('Version 2') + f' && !{FIELD}')
    finally:
        nodes[0].start()
    tab.show()
    tab.wait(shows('Version 2') + f' && !{FIELD} && !{DRAFTS}', 15)
    assert (api.data(top), api.stat(top)['version']) == (b'precious', 2)


def test_a_draft_waits_for_the_token_and_shows_the_stored_value(tmp_path, top, edit):
    """The other node has a different value with the same ETag, so the old value in the draft is wrong there."""
    node = Closed(Daemon(tmp_path / 'closed', '--access', 'closed').start())
    user = node.user('ann', {'/': 'write'})
    etag = expect(node.root.put(top, 'stored'), 201).etag
    tab = edit('claimed')
    write(tab, 'precious')
    tab.run(f'''import("./draft.js").then((module) => {{
        const draft = {{...module.editor.draft(), etag: {json.dumps(etag)}}};
        module.editor.draft = () => draft;
        module.claimDrafts('', {{user: 'ann'}});
        self.goOnAt = module.goOnAt;
    }})''')
    with opened_by(tab, f'goOnAt("http://127.0.0.1:{node.server.port}/console/#{top}")') as new:
        new.wait(has('.login input'))
        new.run(has('.login input') + '.focus()')
        new.type(user.authorization.split()[1])
        new.press('Enter')
        new.wait(f'{has(".ahead .diff")}.textContent === "storedprecious"')
        button(new, 'Save')
        new.wait(shows('Version 1') + f' && !{FIELD}')
    assert node.root.data(top) == b'precious'
    node.server.stop()


def test_a_malformed_draft_is_ignored(look):
    tab = look('cluster')
    tab.wait(shows('nodes agree'))
    good = {'page': '/a', 'path': '/a', 'name': '', 'text': 'x', 'etag': '"1"', 'node': {'data': '', 'stat': {'version': 0}}}
    drafts = [good, None, *({**good, **bad} for bad in ({'path': '/b'}, {'etag': '*'}, {'text': {}}, {'node': {}}, {'create': True}))]
    assert tab.run(f'''import("./draft.js").then(({{draftOf}}) => {json.dumps(drafts)}.map((draft) => {{
        sessionStorage["draft /a"] = JSON.stringify(draft);
        return Boolean(draftOf("/a"));
    }}))''') == [True] + [False] * 6
