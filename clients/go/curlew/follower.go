// SPDX-License-Identifier: Apache-2.0

// The goroutine that reads the streams of a watch (rules 9 and 10).

package curlew

import (
	"errors"
	"slices"
	"strings"
	"time"
)

const (
	liveTime  = 10 * time.Second // how long a confirmation lasts
	breakTime = 2 * time.Second  // how long it lasts without a stream
)

var errReload = errors.New("the copy must be loaded again")

type follower struct {
	*Watch
	target     string
	tour       *tour
	position   string  // the id at which the subtree is complete; empty if it must be loaded
	logged     string  // the last state that the log shows; empty until the first copy
	quietUntil instant // until then, a stale copy is the fault of this process

	// These belong to the current stream.
	stream      *exchange
	loading     *subtree // a new copy, until the first bookmark
	pending     []change // since the last id
	pendingSize int
	confirms    bool // the first bookmark of a resumed stream does not
}

func (f *follower) run() {
	defer close(f.ended)
	defer f.update(func() { f.liveUntil = 0 })
	for f.closed.Err() == nil {
		if f.tour == nil {
			f.tour = newTour(f.nodes, min(f.nodes.timeout, liveTime))
		}
		err := f.follow()
		if f.closed.Err() != nil {
			if f.subtree == nil { // or else a program that ends each wait early would stay at a node that hangs
				f.tour.advance()
			}
			return
		}
		refusal := f.tour.result(err)
		f.update(func() {
			f.trouble, f.liveUntil = f.stream.trouble(err), min(f.liveUntil, now()+breakTime)
			if refusal != nil {
				f.refuse(refusal)
			}
		})
		f.logState()
		if refusal == nil {
			pause(f.closed, f.tour.advance())
		} else {
			f.tour = nil // the next one tries all addresses again
			pause(f.closed, refusedPause)
		}
	}
}

func (f *follower) refuse(refusal *Error) {
	if f.refusal == nil || f.refusal.Error() != refusal.Error() {
		f.refusal = refusal
	}
	f.subtree, f.touched, f.position, f.liveUntil = new(subtree), true, "", 0
}

// follow reads one stream, and returns why it has ended.
func (f *follower) follow() error {
	r := &request{method: "GET", target: f.target + "&initial", header: map[string]string{"accept": jsonLines}}
	if f.confirms = f.position == ""; f.confirms {
		f.loading = new(subtree)
	} else {
		r.target = f.target + "&since=" + escape(f.position, "")
	}
	patience := min(f.tour.patience(), silenceTime)
	x := &exchange{address: f.tour.address, request: r, patience: patience, silence: never, deadline: now() + patience}
	f.stream = x
	defer func() {
		x.finish()
		f.loading, f.pending, f.pendingSize = nil, nil, 0
	}()
	if err := x.send(f.closed); err != nil {
		return err
	}
	if err := x.wrongForm(); err != nil {
		return err
	}
	x.deadline = now() + silenceTime
	return readEvents(x, f.handle)
}

func (f *follower) handle(e *event) error {
	at := f.stream.readAt // the clock is too slow for each event
	if e.Event == "bookmark" {
		at = now()
	}
	if at >= f.stream.deadline { // an old bookmark must not confirm the copy
		f.quietUntil = now() + breakTime
		f.update(func() { f.liveUntil = 0 })
		return errors.New("this process was held up")
	}
	if e.Event == "reset" || e.DataOmitted || e.Event == "problem" && e.Status < 408 {
		f.position = ""
		return errReload
	}
	if e.Event != "heartbeat" {
		f.stream.deadline = at + silenceTime
	}
	switch e.Event {
	case "snapshot", "created", "changed", "deleted":
		if err := f.collect(e); err != nil {
			return err
		}
	case "bookmark":
		return f.bookmark(e)
	}
	if e.ID != "" && f.loading == nil {
		f.update(func() { f.commit(e.ID) })
	}
	return nil
}

// collect keeps a change from the program, until an event has an id.
func (f *follower) collect(e *event) error {
	c, err := e.change(f.path)
	if err != nil {
		return errForeign
	}
	target := f.loading
	if target != nil {
		target.apply(c)
	} else {
		target, f.pending, f.pendingSize = f.subtree, append(f.pending, c), f.pendingSize+c.size()
	}
	if target.size+f.pendingSize > gatherMax {
		return failure("too-large", "the subtree %s takes more than 1 GiB; watch a part of it", f.path)
	}
	return nil
}

func (f *follower) bookmark(e *event) error {
	var denied []string
	if e.ID == "" || e.Denied != nil && decodeSmall(e.Denied, &denied) != nil {
		return errForeign
	}
	if !f.confirms {
		f.confirms = true
		f.update(func() { f.commit(e.ID) })
		return nil
	}
	slices.Sort(denied)
	f.logDenied(denied)
	f.update(func() {
		if f.loading != nil {
			f.subtree, f.loading, f.touched, f.refusal = f.loading, nil, true, nil
		}
		f.commit(e.ID)
		f.subtree.denied, f.liveUntil = denied, now()+liveTime
	})
	f.tour.succeeded()
	if f.quietUntil = 0; f.logged == "" {
		f.logged = stateLive
	}
	f.logState()
	return nil
}

// commit needs the mutex.
func (f *follower) commit(id string) {
	for _, c := range f.pending {
		f.subtree.apply(c)
		f.touched = true
	}
	f.position, f.pending, f.pendingSize = id, nil, 0
}

// logState is silent until the first copy, because Client.Watch returns that trouble.
func (f *follower) logState() {
	state := f.state()
	if f.logged == "" || state == f.logged || now() < f.quietUntil {
		return
	}
	switch f.logged = state; state {
	case stateLive:
		f.nodes.warn("%s: the watch is live again", f.path)
	case stateDenied:
		f.nodes.warn("%s: the watch is denied: an access list hides this znode", f.path)
	default:
		f.nodes.warn("%s: the watch is %s: %s", f.path, state, f.trouble)
	}
}

func (f *follower) logDenied(paths []string) {
	added := slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		return path == f.path || f.subtree != nil && slices.Contains(f.subtree.denied, path)
	})
	if len(added) > 0 {
		f.nodes.warn("%s: the watch leaves out what you may not read, at and below %s",
			f.path, strings.Join(added, ", "))
	}
}
