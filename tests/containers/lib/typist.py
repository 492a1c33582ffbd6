# SPDX-License-Identifier: Apache-2.0
"""Types the sections of a page of the manual, in a copy of the folder docker/ and with a home of its own."""
import shutil

from harness.examples import Shell, examples, execute, page, section
from harness.node import environment
from harness.pace import patience
from . import engine


class Typist:
    def __init__(self, name, language, directory, there=lambda text: text, inside=(), deadline_s=180, **variables):
        """`there` adapts commands to the test. Programs in `directory`/bin replace the installed ones. `inside` is the
        command that runs the shell."""
        self.text, self.language, self.there = page(name), language, there
        self.home, self.checkout = directory / 'home', directory / 'checkout'
        self.home.mkdir()
        shutil.copytree(engine.SOURCE / 'docker', self.checkout / 'docker')
        environ = environment(HOME=str(self.home), XDG_CONFIG_HOME=str(self.home / '.config'), **variables)
        self.environ = {**environ, 'PATH': f'{directory}/bin:{environ["PATH"]}'}
        self.shell = Shell(self.checkout, self.environ, [*inside, 'bash'], patience(deadline_s))
        self.shell.run("trap 'failed=\"$failed$BASH_COMMAND; \"' ERR")

    def blocks(self, title):
        found = examples(section(self.text, title), self.language)
        assert found, title
        return found

    def adapted(self, commands):
        """Redirects standard input, so that a container does not read the commands that follow."""
        return 'failed=; {\n%s\n} </dev/null' % self.there(commands)

    def type(self, commands, expected=None):
        """Runs commands that must all succeed."""
        execute(self.shell, [(commands, expected)], self.adapted)
        assert self.shell.run('printf %s "$failed"') == '', self.shell.stderr()[-4000:]

    def follow(self, *titles):
        for title in titles:
            for block in self.blocks(title):
                self.type(*block)

    def output(self, commands):
        printed = self.shell.run(self.adapted(commands))
        assert self.shell.status == 0, f'{commands}\n{printed}\n{self.shell.stderr()[-4000:]}'
        return printed

    def refused(self, commands):
        """Runs commands that must fail, and returns all their output."""
        printed = self.shell.run(self.adapted(commands) + ' 2>&1')
        assert self.shell.status != 0, printed
        return printed

    def close(self):
        self.shell.close()


def damage(file):
    """Flips a bit in the middle of the file. Doing it again repairs the file."""
    content = bytearray(file.read_bytes())
    content[len(content) // 2] ^= 1
    file.write_bytes(content)
