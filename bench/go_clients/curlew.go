// SPDX-License-Identifier: Apache-2.0

//go:build !etcd

package main

import (
	"context"
	"crypto/tls"
	"fmt"

	"github.com/curlew/curlew/clients/go/curlew"
)

type client struct{ *curlew.Client }

func connect(hosts []string, trust *tls.Config) *client {
	made, err := curlew.New(curlew.Config{URLs: hosts, Timeout: timeout, TLS: trust})
	must(err)
	return &client{made}
}

func (c *client) get(path string) int {
	znode, err := c.Get(ctx, path)
	must(err)
	return len(znode.Data)
}

func (c *client) gets(path string, count int) (length int) {
	ops := make([]curlew.Op, count)
	for i := range ops {
		ops[i] = curlew.Op{Op: "get", Path: child(path, i)}
	}
	znodes, err := c.Transaction(ctx, ops...)
	must(err)
	for _, znode := range znodes {
		length += len(znode.Data)
	}
	return length
}

// watch takes each snapshot until isLast accepts its summary, and returns that. It does not count
// the znodes, because the type of Snapshot.Znodes differs between the releases that it measures.
func (c *client) watch(path string, isLast func(string) bool) string {
	watch, err := c.Watch(ctx, path)
	must(err)
	defer watch.Close()
	for snapshot := watch.Snapshot(); ; {
		if summary := fmt.Sprintf("? %d %s", len(snapshot.Members), snapshot.Members[0]); isLast(summary) {
			return summary
		}
		snapshot, err = watch.Next(ctx, snapshot)
		must(err)
	}
}

func (c *client) put(ctx context.Context, path string, data []byte) error {
	_, err := c.Put(ctx, path, data)
	return err
}

func (c *client) lock(path string) (lost <-chan struct{}, unlock func(), err error) {
	lease, err := c.Lock(ctx, path, "")
	if err != nil {
		return nil, nil, err
	}
	return lease.Context().Done(), lease.Close, nil
}
