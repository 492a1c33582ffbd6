# SPDX-License-Identifier: Apache-2.0
"""curlew rollout. The agents are members that the tests write themselves, between the rounds of the command."""
import json
import urllib.parse

import pytest

from harness.client import Client, expect
from harness.command import Curlew
from .meddler import meddler
from .terminal import at_terminal


class Shop:
    """A subtree with a setting, and the group of its agents."""

    def __init__(self, node, top, home):
        self.node, self.home, self.api = node, home, Client(node.port)
        self.path, self.group = f'{top}/shop', f'{top}/status'
        self.curlew = Curlew(f'127.0.0.1:{node.port}', home=home)
        self.requests = []
        self.old, self.etag = self.change('1'), self.change('2')

    def change(self, port):
        self.api.put(f'{self.path}/port', port, parents=True)
        return expect(self.api.get(self.path, view='object'), 200).etag

    def report(self, host, **more):
        report = {'host': host, 'object': self.path, 'etag': self.etag, **more}
        return json.dumps({name: value for name, value in report.items() if value is not None}).encode()

    def add(self, value):
        return expect(self.api.request('POST', f'/v1/groups{self.group}?ttl=10m', value, {'Accept': 'application/json'}), 200).json['token']

    def join(self, host, **more):
        return self.add(self.report(host, **more))

    def tell(self, token, host, **more):
        expect(self.api.request('PUT', f'/v1/groups{self.group}?token={token}', self.report(host, **more)), 200)

    def leave(self, token):
        expect(self.api.request('DELETE', f'/v1/groups{self.group}?token={token}'), 204)

    def hide(self, path):
        expect(self.api.request('PUT', f'/v1/acl{path}', json.dumps({'acl': ['world:anyone:cdwa']}).encode()), 200)

    def now(self, *options):
        """Returns the status, the output and the messages of a single round."""
        ended = self.curlew.run('rollout', '--max-wait', '0', *options, self.group)
        return ended.returncode, ended.stdout.decode(), ended.stderr

    def wait(self, *steps, options=(), fault=lambda request: request.forward()):
        """Like `now`, but runs a step before each later read of the group. All steps must be reached."""
        steps = [lambda: None, *steps]

        def serve(request):
            self.requests.append((request.command, request.path))
            if request.path.startswith('/v1/groups') and steps:
                steps.pop(0)()
            fault(request)

        with meddler(self.node, serve) as url:
            ended = Curlew(url, home=self.home).run('rollout', *options, self.group)
        assert not steps, ended
        return ended.returncode, ended.stdout.decode(), ended.stderr


@pytest.fixture
def shop(daemon, top, tmp_path):
    return Shop(daemon, top, tmp_path)


def sum_of(current, refused, behind):
    return f'{current} current, {refused} refused, {behind} behind\n'


# ---- One round ----

def test_agents_are_current_behind_or_have_refused(shop):
    shop.join('a')
    assert shop.now() == (0, sum_of(1, 0, 0), '')
    shop.join('old', etag=shop.old)
    shop.join('new', etag=None)
    shop.join('refused-before', etag=shop.old, error='no')
    behind = 'old\tbehind\t-\nnew\tbehind\t-\nrefused-before\tbehind\t-\n'
    assert shop.now() == (1, behind + sum_of(1, 0, 3), '')
    shop.join('b', error='the filter exited with status 5')
    assert shop.wait() == (1, 'b\trefused\tthe filter exited with status 5\n' + behind + sum_of(1, 1, 3), '')


def test_json_is_one_object(shop):
    shop.join('a')
    assert json.loads(shop.now('--json')[1]) == {'done': True, 'current': 1, 'refused': 0, 'behind': 0, 'agents': []}
    assert json.loads(shop.now('--json', '--least', 2)[1])['done'] is False
    shop.join('b', error='no')
    status, printed, _ = shop.now('--json')
    assert (status, json.loads(printed)['agents']) == (1, [{'host': 'b', 'object': shop.path, 'state': 'refused', 'why': 'no'}])


def test_too_few_agents_fail(shop):
    status, printed, said = shop.now()
    assert (status, printed) == (1, sum_of(0, 0, 0)) and f'no agent reports to {shop.group}' in said
    shop.join('a')
    assert shop.now('--least', 2) == (1, sum_of(1, 0, 0), f'curlew: --least asks for 2 agents, but {shop.group} has only 1\n')


@pytest.mark.parametrize('words, advice', [
    ([''], 'is a variable not set'), (['/status/'], 'is a variable not set'), (['/status\r'], 'CRLF'), (['@prod:/status'], 'curlew @prod rollout'),
    (['/status//shop'], 'cannot be a group'), (['/'], 'cannot be a group'), (['--least', '0', '/status'], '1 or more')])
def test_slips_are_refused(curlew, words, advice):
    ended = curlew.run('rollout', *words)
    assert (ended.returncode, ended.stdout) == (64, b'') and advice in ended.stderr


def test_each_agent_is_compared_with_its_own_path(shop):
    port = f'{shop.path}/port'
    shop.join('a')
    shop.join('as-typed', object=f'{shop.path[1:]}/')
    shop.join('b', object=None, znode=port, etag=shop.api.get(port, raw=True).etag)
    shop.join('c', object=None, znode=port)
    shop.join('d', object=port)
    assert shop.now()[:2] == (1, 'c\tbehind\t-\nd\tbehind\t-\n' + sum_of(3, 0, 2))


@pytest.mark.parametrize('change', [{'host': None}, {'object': None}, {'znode': '/a'}, {'object': '/a/../../snapshot'}, {'object': '/a\0b'}, {'etag': 5},
                                    {'error': ''}, {'error': {}}, b'10.0.0.7:80', b''], ids=str)
def test_a_member_that_is_no_report_fails(shop, change):
    shop.join('a')
    shop.add(change if isinstance(change, bytes) else shop.report(**{'host': 'b', **change}))
    status, printed, said = shop.wait()
    assert (status, printed) == (1, '') and f'{shop.group}/member-0000000001 is no report' in said
    assert len(shop.requests) == 1


def test_text_of_members_stays_text(shop):
    shop.join('a\x1b[2J\tb', error='no\n1 current\x9b')
    shop.join('c', object=f'{shop.path}/x?y#z')
    assert shop.now()[1] == f'a?[2J?b\trefused\tno?1 current?\nc\tbehind\t{shop.path}/x?y#z does not exist\n' + sum_of(0, 1, 1)
    status, shown = at_terminal(shop.curlew.environ, 'rollout', shop.group)
    assert (status, shown.split()[:4]) == (1, ['host', 'state', 'why', 'a?[2J?b'])


@pytest.mark.parametrize('hidden', ['status/member-0000000001', 'status', 'shop/port'])
def test_what_is_hidden_fails(shop, top, hidden):
    shop.join('a')
    shop.join('b')
    shop.hide(f'{top}/{hidden}')
    status, printed, said = shop.wait()
    assert (status, printed) == (77, '') and f'{top}/{hidden.split("/")[0]}' in said


def test_a_group_that_does_not_fit_into_a_reply_fails(start, tmp_path):
    shop = Shop(start('--max-page-bytes', '4096'), '', tmp_path)
    for number in range(40):
        shop.join(f'web{number}')
    status, printed, said = shop.now()
    assert (status, printed) == (64, '') and 'do not fit into one reply' in said


def with_etag(change):
    def fault(request):
        reply = request.ask()
        if etag := reply.headers['ETag']:
            reply.headers.replace_header('ETag', change(etag))
        request.forward(reply)
    return fault


def test_weak_etags_are_equal_and_missing_ones_are_not(shop):
    shop.join('a')
    shop.join('b', etag=f'W/{shop.etag}')
    assert shop.now()[0] == shop.wait(fault=with_etag(lambda etag: f'W/{etag}'))[0] == 0
    shop.join('c', etag=None)
    status, printed, _ = shop.wait(options=['-w', '0'], fault=with_etag(lambda _: ''))
    assert status == 1 and 'no ETag' in printed and printed.endswith(sum_of(0, 0, 3))


# ---- Waiting ----

def test_it_waits_with_long_polls_and_reads_each_etag_once_a_round(shop):
    for number in range(20):
        shop.join(f'web{number}')
    late = shop.join('late', etag=shop.old)
    assert shop.wait(lambda: shop.tell(late, 'late'), lambda: shop.join('new'), options=['--least', 22]) == (0, sum_of(22, 0, 0), '')
    asked = [(method, sorted(urllib.parse.parse_qs(urllib.parse.urlsplit(target).query))) for method, target in shop.requests]
    assert asked == [('GET', []), ('HEAD', ['view']), *[('GET', ['since', 'wait']), ('HEAD', ['view'])] * 2]


def test_a_report_of_a_value_that_has_changed_again_does_not_count(shop):
    agent, etags = shop.join('a', etag=shop.old), []
    assert shop.wait(lambda: (shop.tell(agent, 'a'), etags.append(shop.change('3'))), lambda: shop.tell(agent, 'a', etag=etags[0])) == (
        0, sum_of(1, 0, 0), f'curlew: {shop.path} has changed; waiting for its new value\n')


def test_a_change_of_the_value_alone_is_noticed(shop):
    shop.join('a', etag=shop.old)

    def end_polls(request):
        request.path = request.path.replace('wait=3000ms', 'wait=1ms')
        request.forward()

    assert shop.wait(lambda: shop.change('1'), fault=end_polls)[:2] == (0, sum_of(1, 0, 0))


def test_agents_are_behind_while_their_path_is_missing_or_no_object(shop):
    agent = shop.join('a')
    expect(shop.api.delete(shop.path, recursive=True), 204)
    assert shop.now()[:2] == (1, f'a\tbehind\t{shop.path} does not exist\n' + sum_of(0, 0, 1))
    shop.api.put(f'{shop.path}/port', b'\xff', parents=True)
    status, printed, _ = shop.now()
    assert status == 1 and 'UTF-8' in printed
    assert shop.wait(lambda: shop.tell(agent, 'a', etag=shop.change('3')))[:2] == (0, sum_of(1, 0, 0))


def test_an_etag_from_before_an_unfinished_change_does_not_count(shop):
    first, second = shop.join('a', etag=shop.old), shop.join('b')
    problem = json.dumps({'type': '/problems/unfinished-change', 'detail': 'an import is unfinished'}).encode()
    refusals = []

    def refuse(request):
        if not (request.path.startswith('/v1/znodes') and refusals):
            return request.forward()
        refusals.pop()
        request.wfile.write(b'HTTP/1.1 422 No\r\nX-Zxid: 1\r\n\r\n' + (problem if request.command == 'GET' else b''))

    ended = shop.wait(lambda: (shop.tell(first, 'a'), refusals.extend(['HEAD', 'GET'])), lambda: shop.tell(second, 'b', error='no'), fault=refuse)
    assert ended[:2] == (1, 'b\trefused\tno\n' + sum_of(1, 1, 0))


# Each step is a round: +HOST joins with the current value, ?HOST with none, *HOST for another path, and -HOST leaves.
@pytest.mark.parametrize('steps, lost', [
    (['-frozen'], ['frozen']),
    (['-frozen', '+frozen'], []),
    (['-frozen +pod'], []),
    (['+pod', '-frozen'], []),
    (['-frozen -good'], ['frozen']),
    (['-frozen *other'], ['frozen']),
    (['-frozen -good', '+good'], ['frozen']),
    (['-frozen -good', '+pod'], ['frozen']),
    (['-frozen -good', '+frozen'], []),
    (['-frozen ?pod', '-pod'], ['pod']),
    (['?pod', '-frozen -pod', '+third'], []),
], ids=str)
def test_an_agent_that_leaves_stays_behind_until_it_is_replaced(shop, steps, lost):
    last = shop.join('last', etag=None)  # keeps the command waiting, and then ends it
    tokens = {'frozen': shop.join('frozen', etag=shop.old), 'good': shop.join('good')}
    other = {'object': None, 'znode': shop.path, 'etag': shop.api.get(shop.path, raw=True).etag}

    def act(step):
        for sign, host in ((word[0], word[1:]) for word in step.split()):
            if sign == '-':
                shop.leave(tokens.pop(host))
            else:
                tokens[host] = shop.join(host, **{'+': {}, '?': {'etag': None}, '*': other}[sign])

    status, printed, _ = shop.wait(*(lambda step=step: act(step) for step in steps), lambda: shop.tell(last, 'last', error='no'))
    lines = ''.join(f'{host}\tbehind\tit has left the group\n' for host in lost)
    assert (status, printed) == (1, 'last\trefused\tno\n' + lines + sum_of(len(tokens), 1, len(lost)))


def test_an_agent_that_was_there_at_the_start_replaces_none(shop):
    frozen, twin = shop.join('web', etag=shop.old), shop.join('web')
    assert shop.wait(lambda: shop.leave(frozen), lambda: shop.tell(twin, 'web', error='no'))[1].endswith(sum_of(0, 1, 1))


def test_an_outage_is_waited_out(shop):
    agent, away = shop.join('a', etag=shop.old), []

    def fault(request):
        if away and request.command == 'HEAD':
            away.clear()
            return request.page(403)  # the client itself would repeat the request after a 502
        if request.command == 'GET' and request.path.startswith('/v1/znodes'):
            return request.page(403)
        request.page(502) if 'wait=' in request.path else request.forward()

    status, printed, said = shop.wait(lambda: (shop.tell(agent, 'a'), away.append(True)), fault=fault)
    assert (status, printed) == (0, sum_of(1, 0, 0)) and 'answers again' in said


def test_an_outage_until_the_end_fails(shop):
    shop.join('a', etag=shop.old)

    def fault(request):
        request.page(502) if len(shop.requests) > 2 else request.forward()

    assert shop.wait(options=['-w', '300ms', '--wait', '100ms'], fault=fault)[0] == 1
    assert shop.wait(options=['-w', '0', '--wait', '100ms'], fault=fault)[:2] == (69, '')
