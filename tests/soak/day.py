# SPDX-License-Identifier: Apache-2.0
"""The course of a soak: the upgrade under load, one trouble after another, and the audit."""
import contextlib
import random
import time

from harness.load.clients import Client
from harness.load.workload import MIX, Workload
from harness.wait import wait_until

from . import growth, holders, operators, troubles, watchers, writers
from .diary import FLOOD, HANG, KILL, OUTAGE, STALL, STOP, TIMEOUT_S, Diary
from .plant import Plant, ProxyNode
from .tools import Command, Curl, Library
from .zookeeper_tool import Kazoo

NEWEST_FORMAT = 20
LONG = 1.4  # timeouts; a lock moves during such an accident
# A node that returns has much to catch up, and the elections after a stall take seconds on full links.
WORSE_IN_A_FLOOD = {STOP: HANG, KILL: HANG, STALL: OUTAGE}
# What nodes log as errors because of the troubles.
EXPECTED_ERRORS = r'damaged|is nearly full|is completely full|No space left on device'


class Day:
    def __init__(self, directory, seed, seconds, accidents, stack):
        self.accidents, self.harm, self.spares_leader = accidents, None, True
        self.tools, self.confined = [], []
        self.seed, self.seconds, self.stack = seed, seconds, stack
        self.chance, self.diary = random.Random(f'day/{seed}'), Diary(directory / 'diary')
        self.plant = Plant.build(directory, self.chance, stack)
        self.veteran = self.chance.choice(list(self.plant))
        self.actors, self.growth = [], growth.Growth()
        self.newest = None  # the path and value of the last acknowledged write to a ledger
        for node in self.plant:
            node.expected_faults = EXPECTED_ERRORS

    def spares_veteran(self):
        """One node runs through the last two thirds, so that a leak shows."""
        return self.elapsed_s() > self.seconds / 3

    def elapsed_s(self):
        return time.monotonic() - self.diary.began

    def victim(self, ends=False):
        """Returns the leader more often than another node. `ends`: the trouble ends the node's process."""
        nodes = self.plant.others(self.veteran) if ends and self.spares_veteran() else list(self.plant)
        leader, other, wants_leader = self.plant.current_leader(), self.chance.choice(nodes), self.chance.random() < 0.4
        node = leader if wants_leader and leader in nodes else other
        if self.spares_leader and node is leader:
            node = self.plant.others(leader)[0]
        self.diary.note(f'    {node}, {"the leader" if node is leader else "a follower"}, with {self.plant.rates[node.number]}')
        return self.hit(node)

    def hit(self, node):
        self.harm.nodes.add(node.number)
        return node

    def run(self):
        self.start_first_users()
        self.upgrade()
        self.start_other_users()
        for accident in troubles.FIRST_ACCIDENTS:
            self.suffer(accident, 'new certificates', LONG)
        self.spares_leader = False
        accidents, burdens = troubles.deck(self.accidents, self.chance), troubles.deck(troubles.BURDENS, self.chance)
        while self.elapsed_s() < self.seconds:
            self.suffer(next(accidents), next(burdens), self.chance.choice([0.2, 0.4, LONG]))
        self.finish()

    # ---- The users ----

    def hire(self, *actors):
        for actor in actors:
            self.actors.append(actor)
            self.stack.callback(actor.stopping.set)
            actor.start()

    def await_successes(self, kind=object):
        before = self.diary.successes.copy()
        for actor in self.actors:
            if isinstance(actor, kind):
                actor.wait(lambda: self.diary.successes[actor.name] > before[actor.name], 'succeeds')

    def start_first_users(self):
        """These use only what the old release has."""
        plant = self.plant
        self.curl, self.kazoo = Curl(plant), Kazoo(plant)
        self.stack.callback(self.kazoo.client.stop)  # its threads would keep this process alive
        self.commands = [Command(plant, proxied) for proxied in (False, True)]
        self.libraries = [Library(language, plant, proxied) for language in ('python', 'js') for proxied in (False, True)]
        self.tools = [self.curl, *self.commands, *self.libraries, self.kazoo]
        self.workload = Workload(plant, self.seed, 3, {**MIX, Client.append: 1}, think_s=(0.05, 0.2))
        self.workload.others = ('/ledger', '/locks', '/feed', '/web', '/config', '/flood', '/probe')
        self.workload.clients[0].through, self.workload.clients[0].keyed = [ProxyNode(plant)], 1
        self.workload.begin()
        self.hire(troubles.SlowStarts(self), troubles.SmallDisks(self), *(writers.Writer(self, tool) for tool in self.tools),
                  *(holders.Keeper(self, tool) for tool in (self.curl, *self.commands, self.kazoo)))
        self.await_successes()

    def start_other_users(self):
        self.shared_lock, self.publisher = holders.SharedLock(self.plant), watchers.Publisher(self)
        self.confine_tools()
        # A holder on the same connection would learn of a stale node from the writes that wait.
        self.pipelining = Kazoo(self.plant, next(iter(self.plant)))
        self.stack.callback(self.pipelining.client.stop)
        self.hire(holders.Evictor(self), writers.Pipeline(self, self.pipelining), self.publisher,
                  writers.Stranger(self), holders.Election(self), watchers.Group(self),
                  *(holders.Keeper(self, tool) for tool in self.libraries + self.confined), *(holders.Contender(self, tool) for tool in self.tools),
                  watchers.CurlWatcher(self), watchers.KazooWatcher(self, self.kazoo),
                  *(watchers.CommandWatcher(self, tool) for tool in self.commands),
                  *(watchers.LibraryWatcher(self, tool) for tool in self.libraries),
                  *(operators.Importer(self, tool) for tool in self.commands), operators.Backup(self, Command(self.plant, True, 'ops')),
                  operators.Script(self, self.commands[0]))
        self.await_successes(holders.Keeper)

    def confine_tools(self):
        """Each node gets one of each tool for itself."""
        plant = self.plant
        announced = {member['client'] for member in plant.insist('GET', '/v1/cluster').json['members']}
        for node in plant:
            assert node.url not in announced, 'the libraries would learn the other nodes'
            kazoo = Kazoo(plant, node)
            self.stack.callback(kazoo.client.stop)
            self.confined += [kazoo, Curl(plant, node), Command(plant, False, node=node),
                              *(Library(each.language, plant, False, node, each) for each in self.libraries[::2])]

    # ---- The troubles ----

    def upgrade(self):
        self.diary.note('the upgrade')
        with self.diary.harming({STOP}, self.plant.nodes):
            for node in self.chance.sample(list(self.plant), 3):
                self.plant.upgrade(node)
            self.plant.recover()
        self.plant.insist('PUT', '/v1/cluster/format', {'format': NEWEST_FORMAT})

    def suffer(self, accident, burden, timeouts):
        (harms, happen), (more_harms, bear) = troubles.ACCIDENTS[accident], troubles.BURDENS[burden]
        seconds = timeouts * TIMEOUT_S
        self.diary.note(f'{accident} for {seconds:.0f} s, with {burden}')
        lagging = {WORSE_IN_A_FLOOD.get(harm, harm) for harm in harms if FLOOD in more_harms}
        with self.diary.harming(harms | more_harms | lagging) as self.harm:
            with bear(self), happen(self):
                time.sleep(seconds)
            self.plant.recover()
        self.diary.note('    recovered', shown=False)
        for actor in self.actors:
            actor.settle()
        self.sample()

    def sample(self):
        for node in self.plant:
            self.growth.sample(str(node), node.process)
        for tool in self.libraries:
            self.growth.sample(tool.name, tool.driver.process)
        for actor in self.actors:
            with actor.replacing:
                actor.check_agents()
                for name, agent in actor.agents.items():
                    self.growth.sample(name, agent)

    # ---- The audit ----

    def finish(self):
        self.diary.note('the audit')
        self.await_successes()
        for actor in self.actors:
            actor.stopping.set()
        for check in (*(actor.finish for actor in self.actors), *(tool.close for tool in (self.pipelining, *self.confined, *self.tools)),
                      *(actor.audit for actor in self.actors),
                      lambda: self.shared_lock.audit(self.plant), self.workload.finish, lambda: self.growth.check(self.diary), self.check_leftovers):
            with self.checking():
                check()

    @contextlib.contextmanager
    def checking(self):
        try:
            yield
        except AssertionError as error:
            self.diary.finding(str(error))

    def check_leftovers(self):
        """Without clients, the oldest process has no more descriptors than a new one."""
        node, young = self.veteran, self.plant.others(self.veteran)[0]
        young.terminate()
        self.plant.start(young.number)
        wait_until(lambda: growth.measure(node.process.pid).descriptors <= growth.measure(young.process.pid).descriptors + 4, 60,
                   f'{node} closes the descriptors of its clients', lambda: ''.join(growth.describe(each) for each in (node, young)))
        for node in self.plant:
            node.terminate()
        self.plant.check_logs()
