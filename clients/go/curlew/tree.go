// SPDX-License-Identifier: Apache-2.0

// A sorted map whose versions share all that has not changed. It is a treap: a search tree by key,
// and a heap by the hash of the key. So its depth is logarithmic, and equal keys give equal shapes.

package curlew

import (
	"hash/maphash"
	"iter"
	"strings"
)

var rankSeed = maphash.MakeSeed()

// A branch is a key with its value, and all below it. Nil is the empty branch.
type branch[V any] struct {
	key         string
	value       V
	left, right *branch[V]
	rank        uint64
	version     uint64 // of the tree that has made it; only that version may change it
}

func (b *branch[V]) get(key string) (value V, exists bool) {
	for b != nil {
		switch order := strings.Compare(key, b.key); {
		case order < 0:
			b = b.left
		case order > 0:
			b = b.right
		default:
			return b.value, true
		}
	}
	return value, false
}

// values yields them in the order of their keys.
func (b *branch[V]) values() iter.Seq[V] {
	return func(yield func(V) bool) { b.each(yield) }
}

func (b *branch[V]) each(visit func(V) bool) bool {
	return b == nil || b.left.each(visit) && visit(b.value) && b.right.each(visit)
}

// equals skips the branches that both share.
func (b *branch[V]) equals(other *branch[V], same func(V, V) bool) bool {
	if b == other || b == nil || other == nil {
		return b == other
	}
	return b.key == other.key && same(b.value, other.value) &&
		b.left.equals(other.left, same) && b.right.equals(other.right, same)
}

// A tree changes its branches in place, until share hands them out.
type tree[V any] struct {
	root    *branch[V]
	count   int
	version uint64
}

// share returns a branch that never changes.
func (t *tree[V]) share() *branch[V] {
	t.version++
	return t.root
}

func (t *tree[V]) set(key string, value V) { t.root = t.setIn(t.root, key, value) }
func (t *tree[V]) remove(key string)       { t.root = t.removeFrom(t.root, key) }

// own returns b, or a copy of it if it is shared.
func (t *tree[V]) own(b *branch[V]) *branch[V] {
	if b.version != t.version {
		b = new(*b)
		b.version = t.version
	}
	return b
}

func (t *tree[V]) setIn(b *branch[V], key string, value V) *branch[V] {
	if b == nil {
		t.count++
		return &branch[V]{key: key, value: value, rank: maphash.String(rankSeed, key), version: t.version}
	}
	switch b = t.own(b); strings.Compare(key, b.key) {
	case -1:
		if b.left = t.setIn(b.left, key, value); b.left.rank > b.rank {
			top := b.left
			b.left, top.right = top.right, b
			return top
		}
	case +1:
		if b.right = t.setIn(b.right, key, value); b.right.rank > b.rank {
			top := b.right
			b.right, top.left = top.left, b
			return top
		}
	default:
		b.key, b.value = key, value // the value may share the memory of its key
	}
	return b
}

func (t *tree[V]) removeFrom(b *branch[V], key string) *branch[V] {
	if b == nil {
		return nil
	} else if key == b.key {
		t.count--
		return t.join(b.left, b.right)
	}
	if b = t.own(b); key < b.key {
		b.left = t.removeFrom(b.left, key)
	} else {
		b.right = t.removeFrom(b.right, key)
	}
	return b
}

// join needs all keys of left to be below those of right.
func (t *tree[V]) join(left, right *branch[V]) *branch[V] {
	switch {
	case left == nil:
		return right
	case right == nil:
		return left
	case left.rank > right.rank:
		left = t.own(left)
		left.right = t.join(left.right, right)
		return left
	}
	right = t.own(right)
	right.left = t.join(left, right.left)
	return right
}
