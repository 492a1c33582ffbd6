// SPDX-License-Identifier: Apache-2.0

package curlew

import (
	"context"
	"fmt"
	"net/http"
	"strings"
)

// Error is a refusal by the cluster, a lost lease, a bad argument, or a call whose time ran out.
// The client has already made all retries that could help.
type Error struct {
	// Type is the name of the API's error, such as "no-node". The client adds these:
	//
	//	unavailable    no node answered in time, or your context has ended
	//	bad-arguments  a setting or argument is wrong; nothing was sent
	//	bad-proxy      a proxy drops the header Accept or Curlew-Stat
	//	too-large      a watch or a list of children would take more than 1 GiB
	//	wrong-value    a value does not fit its field in [Snapshot.Decode]
	//	closed         the client or watch is closed
	Type string
	// Message is for people. Its text may change.
	Message string
	// MayBeApplied is false if the call has certainly changed nothing. If it is true, read the
	// data before you write again.
	MayBeApplied bool
	// Problem is the last error that a node has sent, as its JSON object, or nil.
	Problem map[string]any

	status  int     // of the node's reply, or 0
	closed  bool    // the program itself has ended the lease
	wrapped []error // why the caller's context has ended
}

// The types of errors that programs often handle. Test for them with [errors.Is], not with ==.
var (
	ErrUnavailable        = error(&Error{Type: "unavailable", Message: "no node answered in time"})
	ErrLockHeld           = error(&Error{Type: "lock-held", Message: "other clients hold the lock or wait for it"})
	ErrLockLost           = error(&Error{Type: "lock-lost", Message: "the lock has ended"})
	ErrSessionExpired     = error(&Error{Type: "session-expired", Message: "the session has ended"})
	ErrNoNode             = error(&Error{Type: "no-node", Message: "the znode does not exist"})
	ErrNodeExists         = error(&Error{Type: "node-exists", Message: "the znode exists already"})
	ErrNotEmpty           = error(&Error{Type: "not-empty", Message: "the znode has children"})
	ErrPreconditionFailed = error(&Error{Type: "precondition-failed", Message: "the znode does not have this mzxid"})
	ErrUnauthenticated    = error(&Error{Type: "unauthenticated", Message: "the token is missing, wrong or expired"})
	ErrNoAuth             = error(&Error{Type: "no-auth", Message: "the user lacks the permission"})
	ErrWrongValue         = error(&Error{Type: "wrong-value", Message: "a value does not fit its Go type"})
)

// Error returns the type and the message, and says if a write may have been applied.
func (e *Error) Error() string {
	if e.MayBeApplied {
		return "curlew: " + e.reason() + " (the write may have been applied)"
	}
	return "curlew: " + e.reason()
}

// Is reports whether target is an *Error with the same Type.
func (e *Error) Is(target error) bool {
	other, ok := target.(*Error)
	return ok && other != nil && other.Type == e.Type
}

// Unwrap returns the error and the cause of your context, if that has ended the call.
func (e *Error) Unwrap() []error {
	return e.wrapped
}

func failure(kind, format string, arguments ...any) *Error {
	return &Error{Type: kind, Message: fmt.Sprintf(format, arguments...)}
}

func badArguments(format string, arguments ...any) *Error {
	return failure("bad-arguments", format, arguments...)
}

func clientClosed() *Error {
	return failure("closed", "the client is closed")
}

// gaveUp is the error of a call that got no answer, because its time or its context has ended.
func gaveUp(ctx context.Context, trouble string) *Error {
	err := failure("unavailable", "no node answered in time; %s", trouble)
	if ctx.Err() != nil { // the wait may have been too short to call a node silent
		err.Message = strings.TrimSuffix("no node has answered yet; "+trouble, "; "+silent)
	}
	return err
}

// during adds the end of the caller's context to an error, if it has ended.
func (e *Error) during(ctx context.Context) *Error {
	if ctx.Err() != nil {
		e.Message = ctx.Err().Error() + ": " + e.Message
		e.wrapped = []error{ctx.Err(), context.Cause(ctx)}
	}
	return e
}

func (e *Error) reason() string {
	return e.Type + ": " + e.Message
}

func (e *Error) clone() *Error {
	return new(*e)
}

func (e *Error) isLoss() bool {
	return e.Is(ErrLockLost) || e.Is(ErrSessionExpired)
}

// isRefusal reports whether another attempt would fail in the same way (rule 2).
func (e *Error) isRefusal() bool {
	switch e.status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusBadGateway,
		http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return false
	}
	return true
}
