# SPDX-License-Identifier: Apache-2.0
"""Writes pages that use /curlew.js, and expressions that look at them."""
import json

ELEMENTS = '[...document.querySelectorAll("curlew-value")]'
TEXTS = f'{ELEMENTS}.map(element => element.textContent)'
STATES = f'{ELEMENTS}.map(element => element.getAttribute("state"))'


def values(paths):
    return ''.join(f'<curlew-value path="{path}"></curlew-value> ' for path in paths)


def dashboard(urls, token, body=''):
    """Returns a page with the global variables `curlew`, for the module, and `client`."""
    return f'''<body>{body}<script type="module">
import * as curlew from '{urls[0]}/curlew.js';
self.curlew = curlew;
self.client = curlew.CurlewValue.client = new curlew.Client({json.dumps(urls)}, {{token: {json.dumps(token)}}});
</script>'''


def equals(expression, value):
    return f'JSON.stringify({expression}) === JSON.stringify({json.dumps(value)})'


def all_are(state):
    return f'{STATES}.length > 0 && {STATES}.every(state => state === "{state}")'


def shows(texts):
    """Whether the elements are live, and have these texts."""
    return f'{all_are("live")} && {equals(TEXTS, list(texts))}'
