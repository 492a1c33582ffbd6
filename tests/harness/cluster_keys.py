# SPDX-License-Identifier: Apache-2.0
"""Cluster keys from `curlew new-cluster`, a clock that a test sets, and writes over TLS that must all succeed."""
import concurrent.futures
import contextlib
import http.client
import os
import re
import socket
import ssl
import struct
import subprocess
import threading

from harness.certificates import certtool
from harness.command import Curlew
from harness.needs import find
from harness.pace import patience
from harness.wait import wait_until

DAY_S = 86400
CLOCK = r"""
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
static volatile long *ahead;
__attribute__((constructor)) static void map(void)
{
    ahead = mmap(NULL, sizeof *ahead, PROT_READ, MAP_SHARED, open(getenv("CLOCK_FILE"), O_RDONLY), 0);
}
int clock_gettime(clockid_t id, struct timespec *now)
{
    long failed = syscall(SYS_clock_gettime, id, now);
    now->tv_sec += id == CLOCK_REALTIME && ahead != NULL ? *ahead : 0;
    return (int)failed;
}
time_t time(time_t *into)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return into != NULL ? *into = now.tv_sec : now.tv_sec;
}
"""


class Key:
    """The result of `curlew new-cluster`. `curlew` runs commands with its settings."""

    def __init__(self, directory, name, *hosts):
        self.curlew = Curlew(home=directory)
        process = self.curlew.start('new-cluster', name, *hosts or ['a.example'], cwd=directory)
        said = process.communicate(timeout=patience(40))
        assert process.returncode == 0, said
        self.file, self.authority = directory / f'{name}.key', directory / f'{name}.pem'
        self.for_browsers = directory / f'{name}-browser.pem'
        self.text = self.file.read_text()
        self.token = re.search('^root-token = (.*)', self.text, re.M)[1]


def company_key(directory, peers, kind='rsa'):
    """Returns the file of a cluster key that is made of another authority, as in docs/tls.md."""
    (directory / 'company.cfg').write_text('dn = "CN=Root,O=Bücher,C=DE"\nca\ncert_signing_key\nexpiration_days = 400\n', encoding='utf-8')
    certtool(directory, '--generate-privkey', '--key-type', kind, '--sec-param', 'medium', '--outfile', 'company.key')
    certtool(directory, '--generate-self-signed', '--load-privkey', 'company.key', '--template', 'company.cfg', '--outfile', 'company.pem')
    file = directory / 'company.key'
    replace(file, f'peers = {peers}\n{file.read_text()}{(directory / "company.pem").read_text()}')
    return file


def replace(path, text):
    """Replaces the secret file atomically."""
    fresh = path.with_suffix('.new')
    fresh.touch(0o600)
    fresh.write_text(text)
    fresh.rename(path)


def shown(host, port=2181):
    """Returns the certificate of a node in DER, without checking it."""
    return ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate((host, port)))


def described(authority, host, port=2181, name=None):
    """Returns the certificate of a node after the checks of Python 3.13."""
    context = ssl.create_default_context(cafile=authority)
    context.verify_flags |= ssl.VERIFY_X509_STRICT | ssl.VERIFY_X509_PARTIAL_CHAIN
    with socket.create_connection((host, port), patience(20)) as plain, context.wrap_socket(plain, server_hostname=name or host) as secure:
        return secure.getpeercert()


class Clock:
    """The wall clock of the processes that have `environ`."""

    def __init__(self, directory):
        self.file, library = directory / 'clock', directory / 'clock.so'
        self.file.write_bytes(bytes(8))
        subprocess.run([find('cc'), '-x', 'c', '-shared', '-fPIC', '-o', library, '-'], input=CLOCK.encode(), check=True)
        self.environ = {'LD_PRELOAD': str(library), 'CLOCK_FILE': str(self.file),
                        'ASAN_OPTIONS': 'verify_asan_link_order=0:' + os.environ.get('ASAN_OPTIONS', '')}

    def set(self, days_ahead):
        with open(self.file, 'r+b') as file:
            file.write(struct.pack('q', days_ahead * DAY_S))


@contextlib.contextmanager
def writing(hosts, context, token=None):
    """Writes through each host, on a new connection each time, while the block runs. Yields a function that waits for
    further writes through all of them."""
    over, counts = threading.Event(), dict.fromkeys(hosts, 0)
    headers = {'Prefer': 'wait=60', **({'Authorization': f'Bearer {token}'} if token else {})}

    def write(host):
        while not over.is_set():
            with contextlib.closing(http.client.HTTPSConnection(host, 2181, timeout=patience(70), context=context)) as connection:
                connection.request('PUT', f'/v1/znodes/{host}', str(counts[host]), headers)
                reply = connection.getresponse()
                assert reply.status in (200, 201), reply.read()
            counts[host] += 1

    def advance():
        before = dict(counts)
        wait_until(lambda: any(job.done() for job in jobs) or all(counts[host] > before[host] + 2 for host in hosts), 60, 'further writes')

    with concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:
        jobs = [pool.submit(write, host) for host in hosts]
        try:
            advance()
            yield advance
            advance()
        finally:
            over.set()
        for job in jobs:
            job.result()
