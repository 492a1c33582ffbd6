# SPDX-License-Identifier: Apache-2.0
"""Finds what a release offers and a later one does not, by comparing their schemas (schemas.py). What clients may
send may only get wider. Parts that are marked as `reply` may only get narrower, except for new members, which
clients ignore."""
import operator

from harness.contract import default_of
from . import schemas


def kinds(type_):
    named = {type_} if isinstance(type_, str) else set(type_)
    return named | {'integer'} if 'number' in named else named


# For each keyword, a function that returns whether its first value allows no more than its second.
NARROWER = {**{f'min{of}': operator.ge for of in ('imum', 'Length', 'Items', 'Properties')},
            **{f'max{of}': operator.le for of in ('imum', 'Length', 'Items', 'Properties')},
            'pattern': operator.eq,
            'format': operator.eq,
            'type': lambda one, other: kinds(one) <= kinds(other),
            'enum': lambda one, other: set(one) <= set(other)}
# Keywords that are compared in another way, or not at all.
OTHERS = {'const', 'default', 'properties', 'required', 'items', 'additionalProperties', 'anyOf', 'oneOf', 'discriminator',
          'component', 'reply', 'title', 'description', 'example', 'examples'}


def said(schema, keyword):
    return [schema['const']] if keyword == 'enum' and 'const' in schema else schema.get(keyword)


def defaults(old, new):
    """Returns both defaults. One may move into the description, and a description may begin to name one."""
    was = default_of(old)
    return was, new.get('default') if was is None else default_of(new)


def holds(keyword, old, new, reply):
    """Returns whether the new value of a keyword keeps the promise of the old one. None means that the keyword is
    absent."""
    narrow, wide = (new, old) if reply else (old, new)
    if keyword == 'default':
        return old == new
    if wide is None:
        return True
    if keyword == 'enum' and reply:  # no value may be removed either, because a client may wait for it
        return set(old) == set(new or [])
    return narrow is not None and NARROWER[keyword](narrow, wide)


def alternatives(schema):
    return [leaf for one in schema.get('anyOf') or schema.get('oneOf') or [] for leaf in alternatives(one)] or [schema]


def compare(old, new, place='', reply=False):
    """Returns one line for each promise of the old schema that the new one breaks."""
    reply = reply or old.get('reply', False)
    if old.get('component') and old['component'] == new.get('component'):
        place = f'{"reply" if reply else "request"} {old["component"]}'
    unknown = {key for key, value in [*old.items(), *new.items()] if value is not None} - NARROWER.keys() - OTHERS
    if unknown:
        raise NotImplementedError(f'{place}: the comparison does not know {unknown}')
    olds, news = alternatives(old), alternatives(new)
    if len(olds) + len(news) > 2:
        return compare_alternatives(olds, news, place, reply)
    values = [(keyword, said(old, keyword), said(new, keyword)) for keyword in NARROWER] + [('default', *defaults(old, new))]
    lines = [f'{place}: {keyword} was {was}, is {now}' for keyword, was, now in values if not holds(keyword, was, now, reply)]
    for keyword in ('items', 'additionalProperties'):
        if keyword in old or keyword in new:
            lines += compare(inner(old, keyword, reply), inner(new, keyword, reply), f'{place} {keyword}', reply)
    return lines + compare_members(old, new, place, reply)


def compare_alternatives(olds, news, place, reply):
    """Compares each old alternative with the most similar new one. A reply must not gain alternatives."""
    lines = [line for old in olds for line in min((compare(old, new, place, reply) for new in news), key=len)]
    added = [new for new in news if reply and not lines and all(compare(old, new, place, reply) for old in olds)]
    return lines + [f'{place}: can be {new.get("component", new)} now' for new in added]


def inner(schema, keyword, reply):
    """Returns the schema of `items` or `additionalProperties`. In a request, `false` becomes a schema that allows
    nothing."""
    found = schema.get(keyword, True)
    return found if isinstance(found, dict) else {} if found or reply else {'enum': []}


def compare_members(old, new, place, reply):
    lines, members = [], new.get('properties', {})
    for name, schema in old.get('properties', {}).items():
        at = f'{place} {name}'.strip()
        lines += compare(schema, members[name], at, reply) if name in members else [f'{at}: is gone']
    was, now = set(old.get('required', [])), set(new.get('required', []))
    changed = (was - now) & members.keys() if reply else now - was
    return lines + [f'{place} {name}: {"can be missing" if reply else "is required"} now' for name in sorted(changed)]


def differences(old, new):
    """Returns one line for each incompatible difference between two directories that offer.write() has created."""
    return list(dict.fromkeys(compare(schemas.read(old), schemas.read(new))))
