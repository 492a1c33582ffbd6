# SPDX-License-Identifier: Apache-2.0
"""Watches and groups. A publisher sets two znodes to the same growing number in one transaction. No watcher may skip a
change without a reset, go back, or see half a transaction. After each fault, all must catch up."""
import json
import subprocess
import threading

from clients.driver import texts

from .actor import Actor
from .diary import ANY, FLOOD, FULL, TIMEOUT_S

PAIR = ('/feed/a', '/feed/b')


class Publisher(Actor):
    """The number is the version of both znodes."""
    pause_s = (0.1, 0.5)

    def __init__(self, day):
        super().__init__(day, 'publish')
        self.number = 0
        for path in PAIR:
            self.plant.insist('PUT', f'/v1/znodes{path}?parents', 0)

    def step(self):
        ops = [{'op': 'set', 'path': path, 'data': str(self.number + 1), 'version': self.number} for path in PAIR]
        self.plant.insist('POST', '/v1/multi', {'ops': ops}, also=[412])  # 412: an earlier attempt was applied
        self.number += 1
        return True


class Watcher(Actor):
    """`step` takes what has arrived."""

    def __init__(self, day, job, tool):
        super().__init__(day, job, tool)
        self.excuses, self.seen = ANY - {FLOOD, FULL}, -1

    def see(self, number):
        assert number >= self.seen, f'went back from {self.seen} to {number}'
        grown, self.seen = number > self.seen, number
        return grown

    def settle(self):
        wanted = self.day.publisher.number
        self.wait(lambda: self.seen >= wanted, f'sees the change {wanted}', lambda: f'it is at {self.seen}')


class Events:
    """Checks that the events of a stream have no gap."""

    def __init__(self):
        self.versions = {}

    def take(self, event):
        if event['event'] == 'reset':
            self.versions = {}
        elif event.get('path') in PAIR:
            path, version = event['path'], event['stat']['version']
            before = self.versions.get(path)
            assert before in (None, version - 1) or event['event'] == 'snapshot', f'after version {before} of {path} came {event}'
            self.versions[path] = version

    def number(self):
        return min(self.versions.get(path, -1) for path in PAIR)


class CurlWatcher(Watcher):
    """Resumes after the last id."""

    def __init__(self, day):
        super().__init__(day, 'watch', day.curl)
        self.events, self.last_id = Events(), None

    def step(self):
        words = self.tool.words('GET', '/v1/watch/feed?recursive&' + (f'since={self.last_id}' if self.last_id else 'initial'),
                                'Accept: application/x-ndjson')
        pending, before = [], self.seen
        with subprocess.Popen([*words, '-f', '-m', str(self.chance.randint(2, 6))], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as curl:
            for event in (json.loads(line) for line in curl.stdout if line.endswith('\n')):
                pending.append(event)
                if 'id' in event:
                    for each in pending:
                        self.events.take(each)
                    pending, self.last_id = [], event['id']
                    self.see(self.events.number())
            errors = curl.stderr.read()
        if curl.returncode != 28:  # 28 is the end of its time
            raise self.tool.broken_stream(curl, errors)
        return self.seen > before


class CommandWatcher(Watcher):
    """One `curlew watch` prints the changes, and another keeps a file."""

    def __init__(self, day, tool):
        super().__init__(day, 'watch', tool)
        self.file, self.events = self.plant.directory / f'feed-{tool.slug}', Events()
        self.start_agent('watch --into', tool, 'watch', PAIR[0], '--into', self.file)
        agent = self.start_agent('watch', tool, 'watch', '-r', '-j', '/feed', stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        threading.Thread(target=self.read, args=(agent.stdout,), daemon=True).start()

    def read(self, lines):
        """The command reports a reset on standard error. One pipe keeps that in order with the changes."""
        for line in lines:
            if not line.startswith('{"event"'):
                self.diary.note(f'{self.name}: {line.strip()}', shown=False)
                if 'changes are missing here' in line:
                    self.events.take({'event': 'reset'})
                continue
            try:
                self.events.take(json.loads(line))
            except AssertionError as error:
                self.diary.finding(f'{self.name}: {error}')
                self.events.versions = {}

    def step(self):
        return self.file.exists() and self.see(int(self.file.read_text()))

    def settle(self):
        super().settle()
        wanted = self.day.publisher.number
        self.wait(lambda: self.events.number() >= wanted, f'prints the change {wanted}')


class LibraryWatcher(Watcher):
    def __init__(self, day, tool):
        super().__init__(day, 'watch', tool)
        self.watch = tool.call(tool.client, 'watch', '/feed')

    def step(self):
        before = self.seen
        while self.watch.events:
            snapshot = self.watch.events.pop(0)['snapshot']
            if snapshot['znodes']:
                one, other = (texts(snapshot)[path] for path in PAIR)
                assert one == other, f'half a transaction: {snapshot}'
                self.see(int(one))
        return self.seen > before


class KazooWatcher(Watcher):
    def __init__(self, day, tool):
        super().__init__(day, 'watch', tool)
        self.values = []
        tool.client.DataWatch(PAIR[0], lambda data, _: self.values.append(int(data)))

    def step(self):
        before = self.seen
        while self.values:
            self.see(self.values.pop(0))
        return self.seen > before


class Group(Actor):
    """Members join with each tool, and `curlew watch --group` keeps their list in a file, as for a load balancer. One
    member gets a new address after each fault."""
    pause_s = (1, 2)

    def __init__(self, day):
        super().__init__(day, 'group')
        self.file, self.moves = self.plant.directory / 'group', 0
        self.members = {tool.slug for tool in (*day.commands, *day.libraries)}
        self.moving = int(self.plant.insist('POST', '/v1/groups/web?ttl=24h').zxid)
        for tool in day.commands:
            self.start_agent('join', tool, 'join', '-t', f'{TIMEOUT_S}s', '/web', tool.slug)
        for tool in day.libraries:
            tool.call(tool.client, 'join', '/web', tool.slug)
        self.start_agent('watch --group', day.commands[0], 'watch', '--group', '/web', '--into', self.file)

    def listed(self):
        return set(self.file.read_text().split()) if self.file.exists() else set()

    def step(self):
        return self.listed() >= self.members

    def settle(self):
        self.wait(self.step, 'lists all members', self.listed)
        self.moves += 1
        self.plant.insist('PUT', f'/v1/groups/web?token={self.moving}', self.moves)
        self.wait(lambda: self.listed() == {*self.members, str(self.moves)}, f'lists the new address {self.moves}', self.listed)
