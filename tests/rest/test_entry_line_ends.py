# SPDX-License-Identifier: Apache-2.0
"""The address of a member and the label of a lock may end with a line end, as from echo."""
import pytest

from harness.client import expect


@pytest.mark.parametrize('end', [b'\n', b'\r\n'], ids=['lf', 'crlf'])
@pytest.mark.parametrize('kind, member', [('groups', 'members'), ('locks', 'held')])
def test_the_line_end_of_a_value_is_dropped(api, top, kind, member, end):
    url = f'/v1/{kind}{top}'

    def check(value):
        assert [entry['value'] for entry in api.request('GET', url).json[member]] == [value]
        assert api.request('GET', url + '?raw').body == value.encode() + b'\n'
        assert kind == 'locks' or api.request('GET', url + '?view=prometheus').json[0]['targets'] == [value]

    token = int(expect(api.request('POST', url + '?ttl=1h', b'a:80' + end), 200).body)
    check('a:80')
    expect(api.request('PUT', f'{url}?token={token}', b'b:80' + end), 200)
    check('b:80')
    expect(api.request('PUT', f'{url}?token={token}', b'c:80' + end + b'd:80' + end), 400)
