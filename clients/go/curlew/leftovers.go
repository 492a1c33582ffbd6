// SPDX-License-Identifier: Apache-2.0

// The entries that the client has given up, but could not remove (rule 8). They do not time out
// during an outage, so each would block its lock for a whole timeout after that.

package curlew

import (
	"context"
	"strings"
	"sync"
	"time"
)

const (
	leftoversMax  = 1000 // further ones time out
	leftoverTries = 3    // while nodes answer, an entry times out by itself
	leftoverPause = time.Second
)

// leftovers is a part of nodes. One goroutine removes them, and runs while there are any.
type leftovers struct {
	mutex    sync.Mutex
	subjects []subject
}

func (n *nodes) removeLater(s subject) {
	l := &n.leftovers
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.subjects) == 0 {
		n.spawn(func() {
			for next, more := s, true; more; next, more = l.advance() {
				n.removeLeftover(next)
			}
		})
	}
	if len(l.subjects) < leftoversMax {
		l.subjects = append(l.subjects, s)
	}
}

// advance drops the first subject, and returns the next.
func (l *leftovers) advance() (next subject, more bool) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.subjects = l.subjects[1:]; len(l.subjects) == 0 {
		l.subjects = nil
		return subject{}, false
	}
	return l.subjects[0], true
}

// removeLeftover waits for the cluster with a read, because a repeated stream can keep the entry.
func (n *nodes) removeLeftover(s subject) {
	check := s.requestFor("GET", s.id)
	if s.id == "" {
		check.target, _, _ = strings.Cut(s.target, "?")
	}
	for tries := 0; tries < leftoverTries && n.open.Err() == nil; {
		if answered, err := n.insist(n.open, check); answered {
			if tries++; err != nil && err.isLoss() || n.findAndRemove(s) {
				return
			}
		}
		pause(n.open, leftoverPause/2+jitter(leftoverPause/2))
	}
}

// findAndRemove reports whether a node has answered. It takes the token from the entry's key, even if
// it knows one: a cluster that has lost its data may have given that token to another entry.
func (n *nodes) findAndRemove(s subject) bool {
	if s.kind != kindSession {
		t := newTour(n, n.timeout)
		x := &exchange{address: t.address, request: &s.stream, patience: n.timeout, silence: n.timeout}
		x.deadline = now() + n.timeout
		err := x.send(n.open)
		if err == nil {
			s.id, err = s.idIn(x.response)
		}
		if x.finish(); err != nil && t.result(err) == nil {
			t.advance()
			return false
		} else if err != nil || s.id == "" {
			return true
		}
	}
	answered, _ := n.insist(n.open, s.requestFor("DELETE", s.id))
	return answered
}

// insist repeats a request for one timeout. A final refusal is an answer too.
func (n *nodes) insist(ctx context.Context, r *request) (answered bool, err *Error) {
	_, err = n.repeat(ctx, &call{request: r, deadline: now() + n.timeout})
	return err == nil || !err.Is(ErrUnavailable), err
}
