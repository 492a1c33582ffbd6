// SPDX-License-Identifier: Apache-2.0

//go:build etcd

// go.mod leaves etcd's modules out, so that only the benchmark downloads them.

package main

import (
	"context"
	"crypto/tls"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

// A client takes all its locks with one session.
type client struct {
	*clientv3.Client
	session *concurrency.Session
}

func connect(hosts []string, trust *tls.Config) *client {
	made, err := clientv3.New(clientv3.Config{Endpoints: hosts, TLS: trust, Logger: zap.NewNop()})
	must(err)
	return &client{Client: made}
}

func (c *client) get(path string) int {
	reply, err := c.Get(ctx, path)
	must(err)
	return len(reply.Kvs[0].Value)
}

func (c *client) gets(path string, count int) (length int) {
	ops := make([]clientv3.Op, count)
	for i := range ops {
		ops[i] = clientv3.OpGet(child(path, i))
	}
	reply, err := c.Txn(ctx).Then(ops...).Commit()
	must(err)
	for _, each := range reply.Responses {
		length += len(each.GetResponseRange().Kvs[0].Value)
	}
	return length
}

// watch keeps a map current until isLast accepts its summary, and returns that.
func (c *client) watch(path string, isLast func(string) bool) string {
	reply, err := c.Get(ctx, path, clientv3.WithPrefix())
	must(err)
	values := map[string][]byte{}
	for _, each := range reply.Kvs {
		values[string(each.Key)] = each.Value
	}
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	for changes := c.Watch(watching, path, clientv3.WithPrefix(), clientv3.WithRev(reply.Header.Revision+1)); ; {
		if summary := fmt.Sprintf("%d ? %s", len(values), values[path+"/mark"]); isLast(summary) {
			return summary
		}
		next := <-changes
		must(next.Err())
		for _, event := range next.Events {
			values[string(event.Kv.Key)] = event.Kv.Value
		}
	}
}

func (c *client) put(ctx context.Context, path string, data []byte) error {
	_, err := c.Put(ctx, path, string(data))
	return err
}

func (c *client) lock(path string) (lost <-chan struct{}, unlock func(), err error) {
	if c.session == nil {
		if c.session, err = concurrency.NewSession(c.Client, concurrency.WithTTL(int(timeout.Seconds()))); err != nil {
			return nil, nil, err
		}
	}
	mutex := concurrency.NewMutex(c.session, path)
	return c.session.Done(), func() { must(mutex.Unlock(ctx)) }, mutex.Lock(ctx)
}
