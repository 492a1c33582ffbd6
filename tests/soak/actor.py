# SPDX-License-Identifier: Apache-2.0
"""What all users of the soak have in common: a thread that repeats one step, and programs that run all day."""
import random
import signal
import subprocess
import threading
import time
import traceback

from harness.wait import wait_until

from .tools import END_S, Failed

SETTLE_S = 60  # agents pause for up to 30 s after an outage


class Actor(threading.Thread):
    """`step` returns true if it has succeeded. If it raises Failed, one of `excuses` must explain that."""
    pause_s = (0.3, 1.2)

    def __init__(self, day, job, tool=None):
        super().__init__(daemon=True, name=f'{job} with {tool.name}' if tool else job)
        self.day, self.diary, self.plant, self.tool = day, day.diary, day.plant, tool
        self.excuses = tool.excuses if tool else set()
        self.chance = random.Random(f'{day.seed}/{self.name}')
        self.stopping = threading.Event()
        self.agents, self.replacing = {}, threading.Lock()  # other threads look at the agents only with this lock

    def run(self):
        while not self.stopping.wait(self.chance.uniform(*self.pause_s)):
            began = time.monotonic()
            try:
                if self.step():
                    self.diary.successes[self.name] += 1
            except Failed as failure:
                self.diary.failure(self, failure, began - failure.late_s, self.excuses)
            except Exception as error:  # noqa: B902 each one is a finding
                self.diary.finding(f'{self.name}: {error if isinstance(error, AssertionError) else traceback.format_exc()}')

    def step(self):
        raise NotImplementedError

    def settle(self):
        """Waits for what must come true once the cluster is well. The main thread calls it after each fault."""

    def audit(self):
        """Compares the actor's records with the final state."""

    def wait(self, condition, what, details=None):
        wait_until(lambda: self.diary.is_full() or condition(), SETTLE_S, f'{self.name}: {what}', details, 0.05)
        assert not self.diary.is_full(), 'too many findings'

    def start_agent(self, name, tool, *words, **more):
        """Starts a `curlew` that no fault may end."""
        with open(self.plant.directory / f'{name}-{tool.slug}.log', 'a', encoding='utf-8') as log:
            self.agents[f'{name} with {tool.name}'] = agent = tool.start(*words, **{'stdout': subprocess.DEVNULL, 'stderr': log, **more})
        return agent

    def check_agents(self):
        for name, agent in self.agents.items():
            assert agent.poll() is None, f'{name} has ended with {agent.returncode}'

    def finish(self):
        self.join(END_S)
        assert not self.is_alive(), f'{self.name} hangs'
        self.check_agents()
        for name, agent in self.agents.items():
            agent.terminate()
            status = agent.wait(END_S)
            assert status in (0, -signal.SIGTERM, 128 + signal.SIGTERM), f'after SIGTERM, {name} has ended with {status}'
