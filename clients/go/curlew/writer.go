// SPDX-License-Identifier: Apache-2.0

// The way of a program's call, from a Client or a Lease to the nodes.

package curlew

import (
	"context"
	"crypto/rand"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

var (
	takesNoKey = regexp.MustCompile(`^(POST /v1/(tokens|sessions)/?(\?|$)|PUT /v1/users/)`)
	// An entry is renewed and freed even if the enclosing locks are lost.
	namesEntry  = regexp.MustCompile(`^(PUT|DELETE) /v1/locks/`)
	namesLease  = regexp.MustCompile(`^/v1/(locks|groups|sessions)`)
	badTarget   = regexp.MustCompile(`(?i)^([^/]|$)|[#\t\n\r]|^[^?]*/(\.|%2e){1,2}([/?]|$)`)
	headerName  = regexp.MustCompile(`^[\w-]+$`)
	waitInQuery = regexp.MustCompile(`[?&]wait=([^&]{0,100})`)
	waitPart    = regexp.MustCompile(`([0-9]*\.?[0-9]+) *(ms|millis|[a-z])`)
)

// A writer has the methods that Client and Lease share.
type writer struct {
	nodes  *nodes
	limits *limits
	fence  string // from CURLEW_FENCE
	entry  *entry // of a Lease
}

// Do sends any request of the HTTP API, with safe retries, and returns the body of the reply.
// The target is a path with a query, such as "/v1/znodes/hits?add=1". The body and the header may
// be nil. The wait of a long poll adds to the timeout.
func (w *writer) Do(ctx context.Context, method, target string, body []byte, header map[string]string) ([]byte, error) {
	switch {
	case !slices.Contains([]string{"GET", "PUT", "POST", "PATCH", "DELETE"}, method):
		return nil, badArguments("the method must be GET, PUT, POST, PATCH or DELETE, not %q", method)
	case method == "GET" && len(body) > 0:
		return nil, badArguments("GET takes no body")
	case badTarget.MatchString(target):
		return nil, failure("bad-path", `%q must begin with /, and have no "..", "." or "#"`, target)
	}
	r := &request{method: method, target: escape(target, "%/?&=:@!$'()*+,;"), body: body, header: map[string]string{}}
	for name, value := range header {
		lower := strings.ToLower(name)
		if !headerName.MatchString(name) || !visibleText.MatchString(value) {
			return nil, badArguments("the header %q needs a plain name, and one line of ASCII as its value", name)
		} else if lower == "content-length" || lower == "transfer-encoding" {
			return nil, badArguments("leave out the header %s, because the client frames the body", name)
		}
		r.header[lower] = value
	}
	if !r.isWrite() {
		r.wait = waitOf(r.target)
		return w.send(ctx, r)
	}
	r.once = takesNoKey.MatchString(method + " " + r.target)
	return w.write(ctx, r)
}

// write adds the key (rule 4), and the fencing token of "curlew lock".
func (w *writer) write(ctx context.Context, r *request) ([]byte, error) {
	if r.header["idempotency-key"] == "" && !r.once {
		r.header["idempotency-key"] = rand.Text()
	}
	if w.fence == "" || namesEntry.MatchString(r.method+" "+r.target) {
		return w.send(ctx, r)
	}
	addFence(r, w.fence)
	body, err := w.send(ctx, r)
	if refusal, ok := err.(*Error); ok && refusal.Is(ErrLockLost) && refusal.status != 0 {
		refusal.Message += "; this write also needs the lock in CURLEW_FENCE"
	}
	return body, err
}

func (w *writer) send(ctx context.Context, r *request) (body []byte, _ error) {
	var err *Error
	if w.entry == nil {
		body, err = w.take(ctx, &call{request: r})
	} else {
		body, err = w.sendUnderLease(ctx, r)
	}
	if err == nil {
		return body, nil
	}
	if err.status == 0 {
		err.during(ctx)
	}
	return nil, err
}

// take waits for the call's turn (rule 11), and returns its result.
func (w *writer) take(ctx context.Context, c *call) ([]byte, *Error) {
	n := w.nodes
	if !n.enter() {
		return nil, clientClosed()
	}
	defer n.busy.Done()
	if !c.isWrite() {
		var cancel context.CancelFunc
		ctx, cancel = either(ctx, n.open)
		defer cancel()
	}
	if c.deadline = now() + n.timeout + c.wait; c.wait == 0 {
		if c.limit = &w.limits.small; c.isLarge() {
			c.limit = &w.limits.large
		}
		c.deadline = c.limit.enter(ctx) + n.timeout
		defer c.limit.leave()
	}
	body, err := n.repeat(ctx, c)
	if err != nil && err.Is(ErrUnavailable) && !c.isWrite() && n.open.Err() != nil {
		return nil, clientClosed()
	}
	return body, err
}

// sendUnderLease adds the proof of the lease, and ends the call with the lease (rule 7).
func (w *writer) sendUnderLease(ctx context.Context, r *request) ([]byte, *Error) {
	e := w.entry
	if !e.alive() {
		return nil, e.cause().clone()
	}
	namesOther := namesLease.MatchString(r.target)
	if e.kind == kindSession {
		r.header["curlew-session"] = e.credential
	} else {
		namesOther = namesOther || r.header["curlew-lock"] != ""
		addFence(r, e.id)
	}
	ctx, cancel := either(ctx, e.calls)
	defer cancel()
	body, err := w.take(ctx, &call{request: r, goesOn: func() bool { return e.alive() || e.cause().closed }})
	switch {
	case err == nil:
	case err.Is(ErrUnavailable) && !e.alive():
		err.Type, err.Message = e.cause().Type, e.cause().Message
	case err.Type == e.kind.loss() && !namesOther:
		e.loseBy(err)
	}
	return body, err
}

func addFence(r *request, fence string) {
	if other := r.header["curlew-lock"]; other != "" {
		fence += "," + other
	}
	r.header["curlew-lock"] = fence
}

// waitOf returns the duration in ?wait, such as 1m30s. Units above an hour exceed the longest wait.
func waitOf(target string) time.Duration {
	found := waitInQuery.FindStringSubmatch(target)
	if found == nil {
		return 0
	}
	text, _ := url.QueryUnescape(found[1])
	seconds := 0.0
	for _, part := range waitPart.FindAllStringSubmatch(text, -1) {
		number, _ := strconv.ParseFloat(part[1], 64)
		unit, known := map[string]float64{"ms": 0.001, "millis": 0.001, "s": 1, "m": 60}[part[2]]
		if !known {
			unit = 3600
		}
		seconds += number * unit
	}
	return time.Duration(min(seconds, 3600) * float64(time.Second))
}
