// SPDX-License-Identifier: Apache-2.0

// What all parts of a client share: the addresses of the nodes (rule 3), the token, and the count
// of goroutines that Close waits for.

package curlew

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	learnInterval = time.Minute
	membersMax    = 256 // far more than a cluster can have
	newEntriesMax = 32  // that ask at the same time (rule 11)
)

type nodes struct {
	timeout time.Duration
	token   func() (string, error) // nil without one
	trust   *trust
	logger  *slog.Logger  // nil for the default
	turns   chan struct{} // has an item for each new entry that asks

	leftovers leftovers
	alarms    alarms

	open context.Context // ends when Close begins
	shut context.CancelFunc
	busy sync.WaitGroup

	active  context.Context // ends when Close has awaited all calls, which may still need lookups
	retire  context.CancelFunc
	lookups sync.WaitGroup

	current     atomic.Pointer[address] // the one that answered last
	turnEndedAt atomic.Int64            // when a node last answered a new entry
	queuedUntil atomic.Int64            // until then, a short attempt of a large write would wait in vain

	mutex     sync.Mutex
	addresses []*address // replaced, never changed; the first is the program's first
	learnAt   instant
}

// enter counts a call of the program, unless the client is closed. The call ends with busy.Done.
func (n *nodes) enter() bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.open.Err() != nil {
		return false
	}
	n.busy.Add(1)
	return true
}

// spawn starts a goroutine that Close waits for. The caller must be counted itself.
func (n *nodes) spawn(run func()) {
	n.busy.Go(run)
}

func (n *nodes) close() {
	n.mutex.Lock()
	n.shut()
	n.mutex.Unlock()
	n.busy.Wait()
	n.retire()
	n.lookups.Wait()
	for _, a := range n.all() {
		a.idle.retire()
	}
}

func (n *nodes) warn(format string, arguments ...any) {
	cmp.Or(n.logger, slog.Default()).Warn("curlew: " + fmt.Sprintf(format, arguments...))
}

func (n *nodes) all() []*address {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return n.addresses
}

// secret returns the token for one attempt.
func (n *nodes) secret() (string, error) {
	if n.token == nil {
		return "", nil
	}
	secret, err := n.token()
	if refusal, ok := err.(*Error); ok && refusal != nil {
		return "", failure(refusal.Type, "%s", refusal.Message)
	} else if err != nil {
		return "", fmt.Errorf("the function for the token has failed: %w", err)
	}
	if secret = strings.TrimSpace(secret); !isWord(secret) {
		return "", failure("unauthenticated", "a token must be one word of ASCII characters")
	}
	return secret, nil
}

// refresh looks up all names side by side, so that a change of the node needs no name server.
func (n *nodes) refresh() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.open.Err() != nil {
		return
	}
	for _, a := range n.addresses {
		a.refresh(lookupInterval)
	}
	if n.learnAt != never && now() >= n.learnAt {
		n.learnAt = never
		n.spawn(n.learn)
	}
}

// learn finds the other nodes if the only given address is a member's, and later their changes.
func (n *nodes) learn() {
	var cluster struct {
		Members []struct {
			Client string `json:"client"`
		} `json:"members"`
	}
	r := &request{method: "GET", target: "/v1/cluster"}
	r.decode = func(_ http.Header, body []byte) error { return decodeSmall(body, &cluster) }
	_, err := n.repeat(n.open, &call{request: r, deadline: now() + n.timeout})

	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.learnAt = now() + learnInterval; err != nil || len(cluster.Members) > membersMax {
		if err != nil && err.Is(ErrUnavailable) {
			n.learnAt = 0
		}
		return
	}
	seed := n.addresses[0]
	var listed []location
	for _, member := range cluster.Members {
		at, err := parseLocation(member.Client, seed.scheme)
		if err == nil && (at.scheme == seed.scheme || seed.triesTLS) {
			if at.authority == seed.authority && at.prefix == seed.prefix {
				at = seed.location
			}
			listed = append(listed, at)
		}
	}
	if len(n.addresses) > 1 || slices.Contains(listed, seed.location) {
		n.replace(listed)
	} else if len(listed) == len(cluster.Members) {
		n.learnAt = never // the address is that of a proxy
	}
}

// replace keeps the first address, and takes these as the others. The caller holds the mutex.
func (n *nodes) replace(listed []location) {
	old, seed := n.addresses, n.addresses[0]
	n.addresses = []*address{seed}
	for _, at := range listed {
		isAt := func(a *address) bool { return a.location == at }
		if slices.ContainsFunc(n.addresses, isAt) {
			continue
		}
		a := newAddress(n, at, seed.triesTLS)
		if known := slices.IndexFunc(old, isAt); known >= 0 {
			a = old[known]
		}
		a.refresh(lookupInterval)
		n.addresses = append(n.addresses, a)
	}
	for _, a := range old {
		if !slices.Contains(n.addresses, a) {
			a.idle.retire()
		}
	}
}
