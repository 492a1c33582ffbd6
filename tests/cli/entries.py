# SPDX-License-Identifier: Apache-2.0
"""Creates and reads the entries of locks and groups with `curlew`."""
import json

WAITS = ['sh', '-c', 'echo in; read line; exit 7']


def holder(curlew, path):
    return [line.split('\t')[:2] for line in curlew.run('who', path).stdout.decode().splitlines()]


def is_free(curlew, path):
    return curlew.run('lock', '-n', path, 'true').returncode == 0


def members(curlew, group):
    """Returns the values of the group's members, by token."""
    return {member['token']: member['value'] for member in json.loads(curlew('api', f'/v1/groups{group}'))['members']}


def join(curlew, group, *addresses):
    for address in addresses:
        curlew('api', 'POST', f'/v1/groups{group}?ttl=10m', address)
