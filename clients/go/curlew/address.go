// SPDX-License-Identifier: Apache-2.0

// The address of a node or proxy: the lookup of its name, and new connections to it.

package curlew

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"regexp"
	"sync"
	"time"
)

const (
	lookupInterval = 30 * time.Second       // between two lookups of a name in the background
	lookupWait     = 100 * time.Millisecond // for how long a connection waits if it has an earlier result
	firstDialTime  = time.Second            // for TCP to connect; it doubles with each further socket
)

var refusedAsHTTP = regexp.MustCompile(`^HTTP/1\.. 4\d\d`)

type address struct {
	location
	nodes    *nodes
	triesTLS bool    // although the scheme is http, it gets TLS if the node has that
	rank     float64 // after a failure, the client goes through the addresses in this order (rule 2)
	idle     idleWires

	mutex       sync.Mutex
	found       []netip.Addr // the last result of a lookup
	lookedUpAt  instant
	lookup      chan struct{} // closed at the end of the running lookup; nil if there is none
	lookupError error
}

func newAddress(n *nodes, at location, triesTLS bool) *address {
	a := &address{location: at, nodes: n, triesTLS: triesTLS, rank: rand.Float64(), lookedUpAt: -never}
	if number, err := netip.ParseAddr(at.host); err == nil {
		a.found, a.lookedUpAt = []netip.Addr{number}, never
	}
	return a
}

// refresh begins a lookup in the background, if the last one has this age (rule 3).
func (a *address) refresh(age time.Duration) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.lookedUpAt == never || a.lookup != nil || now()-a.lookedUpAt < age {
		return
	}
	a.lookup, a.lookedUpAt = make(chan struct{}), now()
	a.nodes.lookups.Go(func() {
		found, err := net.DefaultResolver.LookupNetIP(a.nodes.active, "ip", a.host)
		a.mutex.Lock()
		defer a.mutex.Unlock()
		if a.lookupError = err; err == nil {
			a.found = found
		}
		close(a.lookup)
		a.lookup = nil
	})
}

// resolve returns the IP addresses of the host. If the lookup is slow or fails, the last result serves.
func (a *address) resolve(ctx context.Context, patience time.Duration) ([]netip.Addr, error) {
	a.refresh(0)
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if lookup := a.lookup; lookup != nil {
		if len(a.found) > 0 {
			patience = min(patience/4, a.lookedUpAt+lookupWait-now())
		}
		a.mutex.Unlock()
		await(ctx, lookup, patience)
		a.mutex.Lock()
	}
	switch {
	case len(a.found) > 0:
		return a.found, nil
	case a.lookupError != nil:
		return nil, a.lookupError
	}
	return nil, fmt.Errorf("cannot find %s: no answer from the name server", a.host)
}

// connect tries each IP address of the host. The lookup and the rest each get the patience of x.
// The handshake of a renewal may last until its deadline.
func (a *address) connect(ctx context.Context, x *exchange) (*wire, error) {
	found, err := a.resolve(ctx, x.patience)
	until := min(now()+x.patience, x.deadline)
	for i, number := range found {
		var socket net.Conn
		if socket, err = a.dial(ctx, number, now()+(until-now())/time.Duration(len(found)-i)); err == nil {
			if x.request.isRenewal() {
				until = x.deadline
			}
			return a.secure(ctx, socket, number.Unmap(), until)
		}
	}
	return nil, err
}

// dial begins again where TCP would repeat its first packet. A balancer sends that to the same
// machine, which may be lost, but chooses again for a new socket (rule 2).
func (a *address) dial(ctx context.Context, number netip.Addr, until instant) (net.Conn, error) {
	for limit := firstDialTime; ; limit *= 2 {
		ends := min(now()+limit, until)
		dialer := net.Dialer{Deadline: wallTime(ends)}
		socket, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(number.Unmap().String(), a.port))
		if err == nil {
			socket.SetDeadline(wallTime(until))
			return socket, nil
		}
		if cause, ok := errors.AsType[net.Error](err); !ok || !cause.Timeout() || ends == until || ctx.Err() != nil {
			return nil, err
		}
	}
}

// secure adds TLS to a new connection. With triesTLS, it connects again if the node shows that it
// has none. The node may get TLS before the next connection, so the client does not remember that.
func (a *address) secure(ctx context.Context, socket net.Conn, number netip.Addr, until instant) (*wire, error) {
	if a.scheme == "http" && (!a.triesTLS || number.IsLoopback() || number.IsUnspecified()) {
		return newWire(socket, socket), nil
	}
	config, err := a.nodes.trust.forHost(a.host)
	if err == nil {
		secured := tls.Client(socket, config)
		socket.SetDeadline(wallTime(until))
		if err = secured.HandshakeContext(ctx); err == nil {
			return newWire(socket, secured), nil
		}
	}
	socket.Close()
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return nil, fmt.Errorf("%w; check the clock here and on the node", err)
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return nil, fmt.Errorf("%w; check CURLEW_AUTHORITY or Config.TLS", err)
	}
	_, distrusted := errors.AsType[*tls.CertificateVerificationError](err)
	if a.scheme == "https" || distrusted || errors.Is(err, os.ErrDeadlineExceeded) || !a.lacksTLS(ctx, number, until) {
		return nil, err
	}
	if socket, err = a.dial(ctx, number, until); err != nil {
		return nil, err
	}
	return newWire(socket, socket), nil
}

// lacksTLS sends a request whose method is the first byte of a handshake. Only a server without
// TLS reads that as HTTP, and refuses it with a 4xx. A failed handshake proves nothing, because a
// full node with TLS also closes the connection, or sends 429 or 503 before it has read anything.
func (a *address) lacksTLS(ctx context.Context, number netip.Addr, until instant) bool {
	socket, err := a.dial(ctx, number, until)
	if err != nil {
		return false
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	fmt.Fprintf(socket, "\x16 / HTTP/1.1\r\nhost: %s\r\n\r\n", a.authority)
	first := make([]byte, len("HTTP/1.1 400"))
	_, err = io.ReadFull(socket, first)
	status := string(first[len(first)-3:])
	return err == nil && refusedAsHTTP.Match(first) && status != "408" && status != "429"
}
