// SPDX-License-Identifier: Apache-2.0

// Timers that fire on time after the machine was suspended, which stops those of package time
// (rule 7). One goroutine looks at the clock for all of a client's timers, while there are any.

package curlew

import (
	"sync"
	"time"
)

const clockTick = 100 * time.Millisecond

// alarms is a part of nodes.
type alarms struct {
	mutex sync.Mutex
	due   map[*time.Timer]instant // nil while the goroutine does not run
}

// setAlarm makes the timer fire at that instant. Call dropAlarm after its last use.
func (n *nodes) setAlarm(timer *time.Timer, at instant) {
	a := &n.alarms
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.due == nil {
		a.due = map[*time.Timer]instant{}
		n.spawn(func() {
			for pause(n.open, clockTick) && a.fireOverdue() {
			}
		})
	}
	a.due[timer] = at
	timer.Reset(at - now())
}

func (n *nodes) dropAlarm(timer *time.Timer) {
	n.alarms.mutex.Lock()
	defer n.alarms.mutex.Unlock()
	delete(n.alarms.due, timer)
}

// fireOverdue reports whether there are any timers.
func (a *alarms) fireOverdue() bool {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	at := now()
	for timer, due := range a.due {
		if at >= due {
			timer.Reset(0)
		}
	}
	if len(a.due) == 0 {
		a.due = nil
	}
	return a.due != nil
}
