// SPDX-License-Identifier: Apache-2.0

// The way of one call or stream through the addresses (rule 2).

package curlew

import (
	"math/rand/v2"
	"time"
)

var firstPatience = 10 * time.Second / 6 // a long timeout must not keep a call at a node that hangs

type tour struct {
	nodes   *nodes
	timeout time.Duration
	address *address
	guides  bool            // whether the other calls of the client follow it
	plan    []time.Duration // the patience of the first attempts

	planEnds, movedAt, failsSince instant
	failures, badProxies          int // since the last success
}

func newTour(n *nodes, timeout time.Duration, plan ...time.Duration) *tour {
	if len(plan) == 0 {
		plan = []time.Duration{min(timeout/6, firstPatience)}
	}
	t := &tour{nodes: n, timeout: timeout, address: n.current.Load(), guides: true, plan: plan}
	t.planEnds, t.movedAt = now(), -never
	for _, each := range plan {
		t.planEnds += each
	}
	n.refresh()
	return t
}

// growth doubles with each round.
func (t *tour) growth() time.Duration {
	return 1 << min(max(t.failures+1-len(t.plan), 0)/len(t.nodes.all()), 6)
}

// patience is for how long this address may be silent. It grows, because the request may be slow.
func (t *tour) patience() time.Duration {
	if t.failures < len(t.plan) {
		return t.plan[t.failures]
	}
	return min(t.timeout/6*min(t.growth(), 6), 2*firstPatience+now()-t.failsSince)
}

// result returns err if no other attempt should follow, and otherwise nil. After a 507 or a bad
// proxy, each other address gets one attempt.
func (t *tour) result(err error) *Error {
	problem, ok := err.(*Error)
	if !ok || !problem.isRefusal() {
		return nil
	}
	switch count := len(t.nodes.all()); problem.Type {
	case "bad-proxy":
		if t.badProxies++; t.badProxies < count {
			return nil
		}
	case "disk-full":
		if t.failures+1 < count {
			return nil
		}
	}
	return problem
}

func (t *tour) succeeded() {
	t.failures, t.badProxies = 0, 0
	if t.guides {
		t.nodes.current.Store(t.address)
	}
	t.nodes.refresh()
}

// advance goes to the next address, and returns the pause before it may be tried.
func (t *tour) advance() time.Duration {
	addresses, failed := t.nodes.all(), t.address
	flaps := t.failures == 0 && now()-t.movedAt < time.Second // streams begin, and are cut again
	if t.movedAt = now(); t.failures == 0 {
		t.failsSince = t.movedAt
	}
	if t.failures++; t.movedAt >= t.planEnds { // this program is slow, and would miss quick replies
		t.failures = max(t.failures, len(t.plan))
	}
	if t.address = following(addresses, failed); t.guides {
		t.nodes.current.CompareAndSwap(failed, t.address)
	}
	longest := 25 * time.Millisecond * t.growth()
	if flaps {
		longest = 250 * time.Millisecond
	} else if t.failures%len(addresses) != 0 {
		return 0
	}
	half := min(longest, time.Second, t.timeout/6) / 2
	return half + jitter(half)
}

// following returns the address with the next higher rank, or else that with the lowest.
func following(addresses []*address, failed *address) (next *address) {
	distance := func(a *address) float64 {
		if a.rank > failed.rank {
			return a.rank - 1
		}
		return a.rank
	}
	for _, a := range addresses {
		if next == nil || distance(a) < distance(next) {
			next = a
		}
	}
	return next
}

// jitter returns a random duration below most.
func jitter(most time.Duration) time.Duration {
	return time.Duration(rand.Float64() * float64(most))
}
