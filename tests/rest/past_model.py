# SPDX-License-Identifier: Apache-2.0
"""A model of a small subtree with access lists and leases. It keeps every state, and derives from them what a user may
see."""
import collections
import re

TOP = '/m'
UNGRANTED = ('carol', '/m/c')  # this user has the grant `none` there

# `users` are those in the access list, or None if there is no list.
Znode = collections.namedtuple('Znode', 'value users lease')


def is_within(path, top):
    return f'{path}/'.startswith(f'{top}/')


def parent_of(path):
    return path.rpartition('/')[0]


def chain(path, top=TOP):
    """Returns the path and its ancestors, up to `top`."""
    return [path, *chain(parent_of(path), top)] if is_within(path, top) else []


def may_read(user, path, znode):
    return not (user == UNGRANTED[0] and is_within(path, UNGRANTED[1])) and (znode.users is None or user in znode.users)


def values_for(user, tree):
    """Returns the values that a listing of TOP shows."""
    return {path: znode.value for path, znode in tree.items() if all(may_read(user, each, tree[each]) for each in chain(path))}


def words_in(text):
    """Returns the paths and the values of the model that occur in a text."""
    return set(re.findall(r'/m(?:/[a-c])+\b|value\d+', text))


class Model:
    def __init__(self, zxid):
        self.states = {zxid: {TOP: Znode('', None, False)}}

    @property
    def now(self):
        return self.states[max(self.states)]

    def at(self, zxid):
        return self.states[max(each for each in self.states if each <= zxid)]

    def store(self, zxid, tree):
        self.states[zxid] = tree

    def visible_words(self, user, top=TOP):
        """Returns what replies about `top` may contain: the paths and values of each state since which no list at or
        above them has kept the user out."""
        words, closed = set(chain(top)), set()
        for zxid in sorted(self.states, reverse=True):
            tree = self.states[zxid]
            closed |= {path for path, znode in tree.items() if not may_read(user, path, znode)}
            for path, znode in tree.items():
                if is_within(path, top) and closed.isdisjoint(chain(parent_of(path), top)):
                    words |= {path} if path in closed else {path, znode.value}
        return words

    def last_with(self, path, value):
        """Returns the znode of the last state in which the path had this value."""
        return next(tree[path] for _, tree in sorted(self.states.items(), reverse=True) if path in tree and tree[path].value == value)
