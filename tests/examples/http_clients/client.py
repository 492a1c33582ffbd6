# SPDX-License-Identifier: Apache-2.0
"""Sends requests with Python's `urllib` or with `httpx`, as the argument says. __init__.py describes the input and the
output."""
import functools
import sys
import urllib.error
import urllib.request


def by_urllib(method, url, body, headers):
    try:
        reply = urllib.request.urlopen(urllib.request.Request(url, body, headers, method=method))
    except urllib.error.HTTPError as error:
        reply = error
    return 1, reply.status, reply, reply.read, iter(reply.readline, b'')


@functools.cache
def httpx_client():
    import httpx
    return httpx.Client(http2=True, timeout=None)


def by_httpx(method, url, body, headers):
    reply = httpx_client().send(httpx_client().build_request(method, url, content=body, headers=headers), stream=True)
    return reply.http_version[5], reply.status_code, reply, reply.read, (line.encode() for line in reply.iter_lines())


def main():
    send, stream, lines = {'urllib': by_urllib, 'httpx': by_httpx}[sys.argv[1]], None, None
    for line in sys.stdin.buffer:
        verb, *fields = line.decode().removesuffix('\n').split('\t')
        if verb == 'line':
            print(next(lines).hex(), flush=True)
        elif verb == 'close':
            stream.close()
            print(flush=True)
        else:
            method, url, form, text, *headers = fields
            body = {'none': None, 'whole': text.encode(), 'chunks': iter([text.encode()])}[form]
            version, status, reply, read, new_lines = send(method, url, body, dict(zip(headers[::2], headers[1::2])))
            if verb == 'open':
                stream, lines = reply, new_lines
            print(version, status, reply.headers.get('ETag', ''), read().hex() if verb == 'send' else '', sep='\t', flush=True)


if __name__ == '__main__':
    main()
