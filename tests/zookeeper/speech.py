# SPDX-License-Identifier: Apache-2.0
"""Encodes ZooKeeper requests from text, and decodes replies into text that can be compared between servers. Shares
no code with the daemon's implementation of the protocol.

A request is a name followed by its arguments in JSON: `create "/a" "value" "open" 0`. Paths are relative to the
script's own top znode. A leading `^` turns this off: `^/a` is the server's `/a`."""
import hashlib
import json
import struct

from harness.zookeeper.raw import integer, text

LONG = 60  # longer data is shown as length and hash
OPEN = [[31, 'world', 'anyone']]
EVENTS = {1: 'created', 2: 'deleted', 3: 'changed', 4: 'children'}


def to_bytes(value):
    return value.encode('utf-8', 'surrogateescape')


def to_json(value):
    return json.dumps(value.decode('utf-8', 'surrogateescape') if isinstance(value, bytes) else value)


# ---- Requests -----------------------------------------------------------------------------------
# One encoder per kind of argument. Each gets the value and the speaker, which knows the script's top znode.

def place(speaker, path):
    """Translates a path of a script to the path on the server."""
    if path is None:
        return None
    if path.startswith('^'):
        return to_bytes(path[1:])
    return speaker.top + to_bytes(path[1:] if path == '/' else path) if path.startswith('/') else to_bytes(path)


def put_path(speaker, path):
    return text(place(speaker, path))


def put_paths(speaker, paths):
    return integer(len(paths)) + b''.join(put_path(speaker, path) for path in paths)


def put_data(_, value):
    """An integer stands for that many zero bytes."""
    return text(bytes(value) if isinstance(value, int) else None if value is None else to_bytes(value))


def put_acl(_, entries):
    if entries is None:
        return integer(-1)
    entries = OPEN if entries == 'open' else entries
    return integer(len(entries)) + b''.join(
        integer(permissions) + put_data(_, scheme) + put_data(_, identity) for permissions, scheme, identity in entries)


def put_zxid(speaker, moment):
    return struct.pack('>q', {'start': 0, 'mark': speaker.mark, 'now': speaker.zxid}[moment])


def put_operations(speaker, operations):
    def header(kind, done):
        return integer(kind) + bytes([done]) + integer(-1)
    return b''.join(header(REQUESTS[name][0], False) + put_body(speaker, name, arguments)
                    for name, *arguments in operations) + header(-1, True)


def put_body(speaker, name, arguments):
    kinds = REQUESTS[name][1]
    assert len(kinds) == len(arguments), (name, arguments)
    return b''.join(put(speaker, argument) for put, argument in zip(kinds, arguments))


def put_integer(_, value):
    return integer(value)


def put_long(_, value):
    return struct.pack('>q', value)


def put_flag(_, value):
    return bytes([value])


def put_hex(_, value):
    return bytes.fromhex(value)


CREATE = [put_path, put_data, put_acl, put_integer]
WATCHES = [put_zxid, put_paths, put_paths, put_paths]
REQUESTS = {
    'create': (1, CREATE), 'create2': (15, CREATE), 'createContainer': (19, CREATE), 'createTTL': (21, CREATE + [put_long]),
    'delete': (2, [put_path, put_integer]), 'check': (13, [put_path, put_integer]),
    'setData': (5, [put_path, put_data, put_integer]), 'setACL': (7, [put_path, put_acl, put_integer]),
    'exists': (3, [put_path, put_flag]), 'getData': (4, [put_path, put_flag]), 'getACL': (6, [put_path]),
    'getChildren': (8, [put_path, put_flag]), 'getChildren2': (12, [put_path, put_flag]),
    'getEphemerals': (103, [put_path]), 'getAllChildrenNumber': (104, [put_path]), 'sync': (9, [put_path]),
    'multi': (14, [put_operations]), 'multiRead': (22, [put_operations]), 'ping': (11, []), 'whoAmI': (107, []),
    'addWatch': (106, [put_path, put_integer]), 'checkWatches': (17, [put_path, put_integer]),
    'removeWatches': (18, [put_path, put_integer]), 'setWatches': (101, WATCHES),
    'setWatches2': (105, WATCHES + [put_paths, put_paths]), 'auth': (100, [put_integer, put_data, put_data]),
    'reconfig': (16, [put_data, put_data, put_data, put_long]), 'deleteContainer': (20, [put_path]), 'closeSession': (-11, []),
}
XIDS = {'ping': -2, 'auth': -4}


def encode(speaker, name, arguments):
    """Returns the type and body of a request. `raw` takes any type, and any body in hexadecimal."""
    if name == 'raw':
        return arguments[0], put_hex(speaker, arguments[1])
    return REQUESTS[name][0], put_body(speaker, name, arguments)


# ---- Replies ------------------------------------------------------------------------------------

class Reader:
    """Parses a reply. Values that depend on the server, such as zxids and session ids, are replaced by symbolic
    names."""

    def __init__(self, speaker, data):
        self.speaker, self.data = speaker, data

    def take(self, length):
        assert 0 <= length <= len(self.data), 'the reply is too short'
        taken, self.data = self.data[:length], self.data[length:]
        return taken

    def number(self, form='i'):
        return struct.unpack('>' + form, self.take(struct.calcsize('>' + form)))[0]

    def bytes(self):
        length = self.number()
        return None if length == -1 else self.take(length)

    def path(self):
        path, top = self.bytes(), self.speaker.top
        if path is None:
            return 'null'
        inside = top and path.startswith(top) and path[len(top):][:1] in (b'', b'/')
        return to_json((path[len(top):] or b'/') if inside else b'^' + path if top else path)

    def value(self):
        data = self.bytes()
        if data is None:
            return 'null'
        return to_json(data) if len(data) <= LONG else f'{len(data)} bytes {hashlib.md5(data).hexdigest()[:8]}'

    def list(self, take):
        return [take() for _ in range(self.number())]

    def stat(self):
        """Fields that are zero are left out."""
        created, modified, ctime, mtime = (self.number('q') for _ in range(4))
        version, cversion, aversion, owner, length, children, pzxid = struct.unpack('>iiiqiiq', self.take(36))
        note = self.speaker.note_time(created, ctime) + self.speaker.note_time(modified, mtime)
        fields = {'c': self.speaker.change(created), 'm': self.speaker.change(modified), 'p': self.speaker.change(pzxid),
                  'v': version, 'cv': cversion, 'av': aversion, 'owner ': self.speaker.owner(owner), 'length ': length,
                  'children ': children}
        return f'[{" ".join(f"{name}{value}" for name, value in fields.items() if value)}{note}]'

    def access_list(self):
        return ' '.join(['acl', *(f'{self.number()} {self.value()}:{self.value()}' for _ in range(self.number()))])

    def operations(self):
        shown = []
        while True:
            kind, done, error = struct.unpack('>ibi', self.take(9))
            if done:
                return '; '.join(shown) + ('' if (kind, error) == (-1, -1) else f' end {kind} {error}')
            body = [str(self.number())] if kind == -1 else [str(take(self)) for take in RESULTS[kind]]
            shown.append(' '.join([{-1: 'error'}.get(kind, str(kind)), *([str(error)] if error else []), *body]))


def names(reader):
    """Sorts the names, because their order on the wire is unspecified."""
    return ' '.join(['children', *sorted(reader.list(reader.value))])


def paths(reader):
    return ' '.join(['paths', *sorted(reader.list(reader.path))])


def people(reader):
    return ' '.join(sorted(f'{reader.value()}:{reader.value()}' for _ in range(reader.number())))


PATH, STAT, VALUE = Reader.path, Reader.stat, Reader.value
RESULTS = {
    1: [PATH], 15: [PATH, STAT], 19: [PATH, STAT], 21: [PATH, STAT], 2: [], 13: [], 5: [STAT], 7: [STAT], 3: [STAT],
    4: [VALUE, STAT], 6: [Reader.access_list, STAT], 8: [names], 12: [names, STAT], 103: [paths], 104: [Reader.number],
    9: [PATH], 14: [Reader.operations], 22: [Reader.operations], 106: [Reader.number], 107: [people], 16: [VALUE, STAT],
}


def decode(speaker, kind, reply):
    """Returns a reply as text. Ignores the bytes after an error code, as clients do."""
    if reply.error:
        return str(reply.error)
    reader = Reader(speaker, reply.body)
    try:
        shown = [str(take(reader)) for take in RESULTS.get(kind, [])]
    except (AssertionError, struct.error, KeyError) as error:
        return f'unreadable: {error!r} {reply.body[:LONG].hex()}'
    return ' '.join(['ok', *filter(None, shown), *([f'and {len(reader.data)} bytes'] if reader.data else [])])


def decode_event(speaker, reply):
    reader = Reader(speaker, reply.body)
    kind, state = reader.number(), reader.number()
    return f'{EVENTS.get(kind, kind)} {reader.path()}' + ('' if state == 3 and not reader.data else f' state {state}')
