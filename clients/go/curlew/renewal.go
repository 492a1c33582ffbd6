// SPDX-License-Identifier: Apache-2.0

// The renewals of an entry (rule 7).

package curlew

import (
	"context"
	"time"
)

const (
	tryingTime = 4 * time.Second // renewals that are too late get at least this long
	tooShort   = "the timeout is too short for this cluster; use a longer timeout"
)

// renewals is a part of an entry.
type renewals struct {
	renewing           bool
	renewAt, renewedAt instant
	hopelessAt         instant       // see missed
	took               time.Duration // the last attempt that succeeded; 0 before the first
}

// renewIfDue returns when it should be called again.
func (e *entry) renewIfDue() instant {
	if e.renewing || e.id == "" {
		return never
	}
	began := now()
	if began < e.renewAt {
		return e.renewAt
	}
	// Until a renewal has confirmed the grant, the short timeout of a waiting entry may still apply.
	timeout := e.nodes.timeout
	if e.state != held {
		timeout = min(timeout, waitingTimeout)
	}
	r := &renewal{nodes: e.nodes, request: e.requestFor("PUT", e.id), deadline: began + timeout}
	r.tour = newTour(e.nodes, timeout, planAttempts(e.nodes, timeout, e.took)...)
	confirms := e.state >= granted
	e.renewing, e.renewAt = true, never
	e.nodes.spawn(func() {
		sentAt, err := r.run(e.ctx)
		e.report(func() {
			if e.renewing = false; err == nil {
				e.renewed(sentAt, confirms)
			} else {
				e.notRenewed(began, err)
				sentAt = now() // it may not have arrived, and the entry then expires first
			}
			if confirms && e.state == granted {
				e.missed(sentAt)
			}
		})
	})
	return never
}

// renewAfter plans the next renewal. It rounds the time down, so that one waking of the process
// renews several leases.
func (e *entry) renewAfter(last instant) {
	e.renewAt = min(e.renewAt, (last + e.timeout()/4).Truncate(e.timeout()/100))
}

// grant takes "held" or "bound". A fresh grant of a lock proves as much as a renewal, because the
// entry has got its whole timeout after the client has asked for it.
func (e *entry) grant() {
	isFresh := e.kind == kindLock && now() < e.askedAt+e.timeout()/4
	if e.state = granted; isFresh {
		e.renewAfter(e.askedAt)
		e.confirm(e.askedAt)
	} else if e.renewAt = 0; e.kind == kindMembership { // no work relies on it
		e.begin()
	}
}

func (e *entry) renewed(sentAt instant, confirms bool) {
	e.renewedAt = now()
	e.renewAfter(sentAt)
	e.took = max(e.renewedAt-sentAt, 1)
	if e.failure.Store(nil); confirms {
		e.confirm(sentAt)
	}
}

// confirm notes that the cluster keeps the entry for a whole timeout from then on.
func (e *entry) confirm(since instant) {
	deadline := since + e.nodes.timeout*9/10
	if !e.alive() || now() >= deadline {
		return
	}
	if e.kind != kindMembership { // no work relies on a membership
		e.deadline.Store(int64(deadline))
	}
	e.begin()
}

// missed notes a renewal that has not confirmed the grant. Late ones still keep the entry, which
// would block the lock for ever. The first is never enough, because this process may have been paused.
func (e *entry) missed(since instant) {
	if now() >= e.hopelessAt {
		e.giveUp("no renewal succeeds in time, so " + tooShort)
	}
	e.hopelessAt = min(e.hopelessAt, since+max(e.nodes.timeout, tryingTime))
}

func (e *entry) notRenewed(began instant, err *Error) {
	e.renewAt = min(e.renewAt, began+e.timeout()/8)
	if err.isLoss() {
		e.loseBy(err)
	} else if last := e.failure.Load(); e.alive() && (last == nil || last.Type != err.Type) {
		e.failure.Store(err)
		e.warn("cannot renew %s%s: %s", e.target, e.id, err.reason())
	}
}

// planAttempts returns the time from each of the first attempts to the next. The only address may
// be a proxy, which sends each attempt to any node, even one that hangs.
func planAttempts(n *nodes, timeout, took time.Duration) (plan []time.Duration) {
	if len(n.all()) > 1 {
		return nil
	}
	if took == 0 {
		plan = append(plan, timeout/6)
	}
	count := max(timeout/6/(max(timeout/50, attemptMin)+4*took), 1)
	for range count {
		plan = append(plan, timeout/6/count)
	}
	return plan
}

// A renewal leaves a slow attempt open beside the next, so each attempt has a goroutine.
type renewal struct {
	nodes    *nodes
	request  *request
	tour     *tour
	deadline instant
}

type attempt struct {
	*exchange
	began instant
	err   error
}

// run returns when the first attempt to succeed was sent.
func (r *renewal) run(ctx context.Context) (instant, *Error) {
	ctx, closeOthers := context.WithCancel(ctx)
	defer closeOthers()
	results, failure := make(chan *attempt), gaveUp(ctx, "no answer")
	var newest *attempt
	for nextAt := -never; now() < r.deadline && ctx.Err() == nil; {
		if newest == nil && now() >= nextAt {
			nextAt = now() + r.tour.patience()
			newest = r.start(ctx, results)
		}
		ended := awaitAttempt(ctx, results, min(nextAt, r.deadline))
		if ended != nil {
			if result := r.tour.result(ended.err); ended.err == nil || result != nil {
				r.tour.address = ended.address
				r.tour.succeeded()
				return ended.sentAt, result
			}
			failure = gaveUp(ctx, ended.trouble(ended.err))
		}
		if newest != nil && (ended == newest || now() >= nextAt) {
			if ended != newest || !ended.reusable {
				newest.address.idle.release(newest.began)
			}
			newest, nextAt = nil, now()+r.tour.advance()
		}
	}
	return 0, failure
}

func (r *renewal) start(ctx context.Context, results chan<- *attempt) *attempt {
	x := &exchange{address: r.tour.address, request: r.request, patience: r.tour.patience(), deadline: r.deadline}
	a := &attempt{exchange: x, began: now()}
	r.nodes.spawn(func() {
		_, a.err = x.fetch(ctx)
		select {
		case results <- a:
		case <-ctx.Done():
		}
	})
	return a
}

// awaitAttempt returns nil if no attempt ends in time.
func awaitAttempt(ctx context.Context, results <-chan *attempt, until instant) *attempt {
	select {
	case ended := <-results:
		return ended
	case <-time.After(until - now()):
	case <-ctx.Done():
	}
	return nil
}
