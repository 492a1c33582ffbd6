// SPDX-License-Identifier: Apache-2.0

package curlew

import (
	"context"
	"crypto/tls"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"
)

// Config has the settings of a [Client]. Its zero value takes them from the environment.
type Config struct {
	// URLs are the addresses of the nodes, such as "n1", "n2:2182" or "https://n3:2181". An item
	// may be a list with commas. The default is CURLEW_URL, or else 127.0.0.1. If you give only one
	// node, the client learns the others from it.
	URLs []string

	// Token returns your token or JWT. The client calls it for each attempt, from several
	// goroutines, so it must be quick. After an error the client tries again. The default reads the
	// file that CURLEW_TOKEN_FILE names.
	Token func() (string, error)

	// Timeout limits a call with all its retries, and is how long the cluster keeps a lease without
	// a renewal. It is from 0.5 s to 24 h, and 10 s by default.
	Timeout time.Duration

	// QuickHandover frees a lease as soon as its connection closes, and not only after Timeout.
	// The next holder can then begin before the old one knows of its loss, as when a proxy
	// restarts. Writes through a [Lease] stay safe, but other work can overlap.
	QuickHandover bool

	// TLS replaces CURLEW_AUTHORITY, CURLEW_CERTIFICATE and CURLEW_KEY. With it, "n1" means
	// https://n1:2181. With CURLEW_AUTHORITY, the client tries TLS first for "n1".
	TLS *tls.Config

	// Logger gets the warnings of the client. The default is [slog.Default].
	Logger *slog.Logger
}

// Client is a client of one cluster. Make it with [New], and share it in your program.
//
// A call ends with its context, or after [Config.Timeout]. The client sends four calls at a time,
// and up to 64 while the replies are quick. Further calls wait for their turn, and do not time out
// while earlier calls get answers.
type Client struct {
	writer
	grace time.Duration // for how long a lease outlasts its connection
}

// New checks the settings. It sends nothing, so it also succeeds while the cluster is down.
func New(config Config) (*Client, error) {
	n := &nodes{timeout: config.Timeout, token: config.Token, logger: config.Logger, learnAt: never}
	n.trust = newTrust(config.TLS)
	if n.timeout == 0 {
		n.timeout = 10 * time.Second
	}
	if n.timeout < time.Second/2 || n.timeout > 24*time.Hour {
		return nil, badArguments("Timeout must be from 0.5 s to 24 h, such as 10*time.Second, but is %v", n.timeout)
	}
	n.timeout = n.timeout.Truncate(time.Millisecond)
	if tokenFile := fileIn("CURLEW_TOKEN_FILE"); n.token == nil && tokenFile.path != "" {
		n.token = tokenFile.readToken
	}
	if err := n.setAddresses(config); err != nil {
		return nil, err
	}
	c := &Client{nodes: n, limits: new(limits), fence: os.Getenv("CURLEW_FENCE")}
	if strings.Trim(c.fence, "0123456789, ") != "" {
		return nil, badArguments("CURLEW_FENCE must have only fencing tokens, as \"curlew lock\" sets them")
	}
	if !config.QuickHandover {
		c.grace = n.timeout
	}
	n.turns = make(chan struct{}, newEntriesMax)
	n.open, n.shut = context.WithCancel(context.Background())
	n.active, n.retire = context.WithCancel(context.Background())
	return c, nil
}

func (n *nodes) setAddresses(config Config) error {
	scheme := "http"
	if config.TLS != nil {
		scheme = "https"
	}
	for _, text := range listedAddresses(config.URLs) {
		at, err := parseLocation(text, scheme)
		if err != nil {
			return err
		}
		if at.scheme == "https" {
			if _, err := n.trust.forHost(at.host); err != nil {
				return badArguments("%v", err)
			}
		}
		if !slices.ContainsFunc(n.addresses, func(a *address) bool { return a.location == at }) {
			triesTLS := !strings.Contains(text, "://") && n.trust.authority.path != ""
			n.addresses = append(n.addresses, newAddress(n, at, triesTLS))
		}
	}
	if len(n.addresses) == 0 {
		return badArguments("the list of addresses is empty")
	}
	if n.current.Store(n.addresses[0]); len(n.addresses) == 1 {
		n.learnAt = 0
	}
	return nil
}

// Close frees all locks, and ends all sessions, members, watches and reads. Writes that have begun
// get their result. Close returns when the client has no goroutine and no connection left. If no
// node answers, that takes about [Config.Timeout].
//
// Call it before the program exits. Otherwise its locks stay until their timeout.
func (c *Client) Close() {
	c.nodes.close()
}
