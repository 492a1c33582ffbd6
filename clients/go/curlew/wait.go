// SPDX-License-Identifier: Apache-2.0

// The wait for a lock, session or membership, across all its entries (rule 8).

package curlew

import (
	"context"
	"time"
)

const (
	retryPause   = 100 * time.Millisecond // at most, before another entry
	removalPause = time.Second            // in an outage, the removal then goes on in the background
)

// A wait belongs to the goroutine of its current entry, and between two entries to the caller.
type wait struct {
	ctx      context.Context
	nodes    *nodes
	deadline instant // never, if it waits in the queue and through outages
	warnAt   instant // 0 until an entry has had its turn to ask
	queued   bool    // a node has said that other clients come first
}

func (c *Client) newWait(ctx context.Context, endless bool) *wait {
	if endless {
		return &wait{ctx: ctx, nodes: c.nodes, deadline: never}
	}
	return &wait{ctx: ctx, nodes: c.nodes, deadline: now() + c.nodes.timeout, warnAt: never}
}

// acquire makes entries until one is held.
func (w *wait) acquire(next func() (subject, error)) (*entry, error) {
	n := w.nodes
	if !n.enter() {
		return nil, clientClosed()
	}
	defer n.busy.Done()
	trouble := "nothing was sent"
	for n.open.Err() == nil {
		if w.isOver() {
			return nil, w.failure(trouble, false)
		}
		s, err := next()
		if err != nil {
			return nil, err
		}
		e := startEntry(w, s)
		select {
		case <-e.begun:
		case <-e.ctx.Done():
		}
		if e.alive() {
			return e, nil
		}
		if cause := e.cause(); !cause.isLoss() {
			await(context.Background(), e.removed, removalPause)
			return nil, cause
		}
		trouble = e.cause().Message
		await(w.ctx, n.open.Done(), jitter(retryPause))
	}
	return nil, clientClosed()
}

func (w *wait) isOver() bool {
	return w.ctx.Err() != nil || w.deadline != never && (w.queued || now() >= w.deadline)
}

func (w *wait) failure(trouble string, mayExist bool) *Error {
	if w.queued {
		return ErrLockHeld.(*Error).clone().during(w.ctx)
	}
	err := gaveUp(w.ctx, trouble).during(w.ctx)
	err.MayBeApplied = mayExist
	return err
}

// check ends an entry that is not held yet if the wait is over. It returns when to check again.
func (w *wait) check(e *entry) instant {
	if e.state == waiting {
		w.queued, w.warnAt = true, never
	}
	if e.tour == nil { // until it asks, it does not time out while earlier entries get answers
		w.deadline = max(w.deadline, instant(w.nodes.turnEndedAt.Load())+w.nodes.timeout)
	}
	if w.warnAt == 0 && e.queue == nil {
		w.warnAt = now() + min(w.nodes.timeout, waitingTimeout)
	}
	if w.isOver() {
		trouble := e.lastTrouble()
		if e.state == granted && w.ctx.Err() == nil {
			trouble += "; or " + tooShort
		}
		e.end(w.failure(trouble, e.mayExist()))
	} else if w.warnAt != 0 && now() >= w.warnAt {
		w.warnAt = never
		e.warn("%s: still waiting for a node to answer; %s", e.name, e.lastTrouble())
	}
	if w.warnAt == 0 {
		return w.deadline
	}
	return min(w.deadline, w.warnAt)
}
