# SPDX-License-Identifier: Apache-2.0
"""Scripts of requests, and a server's answers to them.

    a create "/a" null "open" 0
    & getData "/a" true
    b setData "/a" "x" -1

`a` and `b` are connections. Each has its own session, which is opened for its first request. A request after `&` is
sent in the same write as the previous one. After each step, all connections are synced and read, so that each event
belongs to a definite step. Besides the requests of speech.py there are:

    again     resumes the same session on a new connection
    take "a"  takes over the session of connection `a`, which stays open
    mark      remembers the last zxid seen so far, for setWatches

Answers are indented: `a: ok ...`, `a: -101`, `a: event changed "/a"`, `a: closed`. A zxid appears as the number of
the step that made the change (`@3`, or `@3.1` for the request after `&`), so that servers that count differently can
be compared."""
import bisect
import itertools
import json
import socket
from typing import NamedTuple

from harness.zookeeper.raw import EXISTS, SYNC, Raw, create, text, watch
from . import speech

TIMEOUT_MS = 30000
HEARD = 0x70000000  # xid of the requests that end a step
ROOT = watch('/', False)


class Step(NamedTuple):
    who: str
    requests: tuple  # of (name, argument...)


# ---- Text ---------------------------------------------------------------------------------------

def write_request(request):
    return ' '.join([request[0], *(json.dumps(argument) for argument in request[1:])])


def write_step(step):
    first, *more = [write_request(request) for request in step.requests]
    return '\n'.join([f'{step.who} {first}', *(f'& {line}' for line in more)])


def read_request(line):
    decoder, (name, _, rest) = json.JSONDecoder(), line.partition(' ')
    request = [name]
    while rest := rest.lstrip():
        argument, end = decoder.raw_decode(rest)
        request.append(argument)
        rest = rest[end:]
    return tuple(request)


def read(text):
    """Parses a transcript or a bare script into (step, answers) pairs."""
    steps = []
    for line in text.splitlines():
        if line.startswith('    '):
            steps[-1][1].append(line.strip())
        elif line and not line.startswith('#'):
            who, _, rest = line.partition(' ')
            if who == '&':
                step, answers = steps[-1]
                steps[-1] = Step(step.who, (*step.requests, read_request(rest))), answers
            else:
                steps.append((Step(who, (read_request(rest),)), []))
    return steps


def comments(text):
    """Returns the `#` lines, keyed by the index of the step that follows them."""
    found, number = {}, 0
    for line in text.splitlines():
        if line.startswith('#'):
            found.setdefault(number, []).append(line)
        elif line and line[0] not in ' &':
            number += 1
    return found


def write(played, remarks=()):
    lines = []
    for number, (step, answers) in enumerate(played):
        lines += [*dict(remarks).get(number, ()), write_step(step), *(f'    {answer}' for answer in answers)]
    return '\n'.join(lines) + '\n'


# ---- Playing ------------------------------------------------------------------------------------

class Speaker:
    """One connection of a script."""

    def __init__(self, play, name):
        self.play, self.name, self.top = play, name, play.top
        self.zxid = self.mark = self.xid = 0
        self.raw = play.connect()
        self.raw.hello(timeout_ms=TIMEOUT_MS)
        play.owners[self.raw.session] = name

    # Callbacks for speech.py.

    def change(self, zxid):
        return self.play.change(zxid)

    def owner(self, session):
        return self.play.owners.get(session, session)

    def note_time(self, zxid, time):
        """Checks that all changes with the same zxid have the same time. Returns a remark if not."""
        return '' if self.play.times.setdefault(zxid, time) == time else f' time of {self.change(zxid)} differs'

    # ----

    def take(self, session):
        """Resumes a session on a new connection, and closes the previous connection."""
        before, self.raw = self.raw, self.play.connect()
        granted = self.raw.hello(session.session, session.password, TIMEOUT_MS, self.zxid)
        before.close()
        return 'ok' if granted == TIMEOUT_MS and self.raw.session == session.session else 'expired'

    def hear(self, expected):
        """Reads the next frame. Returns (text, None) for an event, or (remarks on its xid and zxid, reply) for a
        reply."""
        reply = self.raw.reply()
        if reply.xid == -1:
            return f'event {speech.decode_event(self, reply)}', None
        late = ' zxid falls' if 0 < reply.zxid < self.zxid else ''
        self.zxid = max(self.zxid, reply.zxid)
        return ('' if reply.xid == expected else f'reply to {reply.xid} ') + late, reply

    def say(self, requests, answers):
        """Sends the requests, and appends the replies and events to `answers`."""
        sent = []
        for request in requests:
            self.xid += 1
            sent.append((speech.XIDS.get(request[0], self.xid), *speech.encode(self, request[0], request[1:])))
        self.raw.send(*sent)
        for number, (xid, kind, _) in enumerate(sent):
            reply = None
            while reply is None:
                shown, reply = self.hear(xid)
                if reply is not None:
                    self.play.learn(number, kind, reply)
                    shown += speech.decode(self, kind, reply)
                answers.append(shown)

    def listen(self, events):
        """Appends to `events` the events of all changes made so far through any node."""
        self.raw.send((HEARD, SYNC, text('/')), (HEARD, EXISTS, ROOT))
        for _ in range(2):
            reply = None
            while reply is None:
                shown, reply = self.hear(HEARD)
                if reply is None or shown:
                    events.append(shown)


class Play:
    """One run of a script against a server, or against a cluster with connections assigned round-robin. Its znodes
    are below `top`."""

    def __init__(self, ports, top, host):
        self.ports, self.top = itertools.cycle([ports] if isinstance(ports, int) else ports), speech.to_bytes(top)
        self.host = host
        self.speakers, self.owners = {}, {0: 0}
        self.times, self.names, self.zxids = {0: 0}, {0: 0}, [0]
        self.step = 0
        if top:
            self.first = self.connect()
            self.first.hello(timeout_ms=TIMEOUT_MS)
            self.learn(0, speech.REQUESTS['create'][0], self.first.ask(1, create(top)))

    def connect(self):
        return Raw(next(self.ports), self.host)

    def learn(self, number, kind, reply):
        """If this is the reply to a successful write, gives its zxid the name of the current step, such as `@3`."""
        failed = reply.error != 0 or kind == 14 and reply.body.startswith(b'\xff\xff\xff\xff\0')
        if kind in (1, 2, 5, 14, 15, 19, 21, -11) and not failed and reply.zxid > self.zxids[-1]:
            self.names[reply.zxid] = f'@{self.step}.{number}' if number else f'@{self.step}'
            self.zxids.append(reply.zxid)

    def change(self, zxid):
        """Returns the name of a zxid: the step that produced it, or "after" the closest earlier one."""
        if zxid in self.names:
            return self.names[zxid]
        return f'after {self.names[self.zxids[bisect.bisect(self.zxids, zxid) - 1]]}'

    def _attempt(self, speaker, act):
        """Runs `act`, and returns the answers that it collected, followed by "silent" or "closed" if the connection
        failed."""
        answers = []
        try:
            act(answers)
        except socket.timeout:
            answers.append('silent')
        except OSError:
            answers.append('closed')
        if answers and answers[-1] in ('silent', 'closed'):
            self.speakers[speaker.name] = None
            speaker.raw.close()
        return [f'{speaker.name}: {answer}' for answer in answers]

    def _say(self, speaker, requests, answers):
        if requests[0][0] == 'again':
            answers.append(speaker.take(speaker.raw))
        elif requests[0][0] == 'take':
            other = self.speakers.get(requests[0][1])
            answers.append(speaker.take(other.raw) if other else 'there is none')
        elif requests[0][0] == 'mark':
            speaker.mark = speaker.zxid
        else:
            speaker.say(requests, answers)

    def do(self, step):
        """Runs a step, and returns the replies and events of all connections."""
        self.step += 1
        if step.who not in self.speakers:
            self.speakers[step.who] = Speaker(self, step.who)
        speaker, answers = self.speakers[step.who], []
        if speaker is not None:
            answers = self._attempt(speaker, lambda into: self._say(speaker, step.requests, into))
        for _, speaker in sorted(self.speakers.items()):
            if speaker is not None:
                answers += self._attempt(speaker, speaker.listen)
        return answers

    def end(self):
        """Closes the sessions, so that they do not affect the next script."""
        for speaker in [*self.speakers.values(), *([self] if self.top else [])]:
            raw = speaker and (speaker.first if speaker is self else speaker.raw)
            if raw:
                try:
                    raw.send((1, -11, b''))
                    while raw.reply().xid != 1:
                        pass
                except OSError:
                    pass
                raw.close()


def play(ports, top, steps, host='127.0.0.1'):
    """Runs a script, and returns (step, answers) pairs."""
    course = Play(ports, top, host)
    try:
        return [(step, course.do(step)) for step in steps]
    finally:
        course.end()
