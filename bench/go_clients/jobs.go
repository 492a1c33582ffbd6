// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"fmt"
	"log"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

var value = bytes.Repeat([]byte("x"), 100)

// A job gets the path and count of the command, and the child that belongs to its goroutine.
var jobs = map[string]func(c *client, path, own string, count int) any{
	"get": func(c *client, _, own string, _ int) any { return c.get(own) },
	"put": func(c *client, _, own string, _ int) any {
		must(c.put(ctx, own, value))
		return 1
	},
	"lock": func(c *client, path, _ string, _ int) any {
		lost, unlock, err := c.lock(path + "/lock")
		must(err)
		defer unlock()
		return countOpen(lost)
	},
	"burst": func(c *client, path, _ string, count int) any {
		inParallel(count, func(i int) { must(c.put(ctx, child(path, i), value)) })
		return count
	},
	"gets": func(c *client, path, _ string, count int) any { return c.gets(path, count) },
	"load": func(c *client, path, _ string, _ int) any {
		return c.watch(path, func(string) bool { return true })
	},
}

// costs has the state of the commands that client_jobs.py describes.
type costs struct {
	clients []*client
	taken   atomic.Int64
	last    chan string
	leases  []<-chan struct{}
}

func (b *bench) runJob(words []string) any {
	count := func(index int) int { return int(number(words[index])) }
	switch words[0] {
	case "spent":
		return processorTime().Seconds()
	case "repeat":
		words = append(words, "1", "1")
		return b.repeatJob(number(words[1]), words[2], words[3], count(4), count(5), count(6))
	case "follow":
		b.follow(words[1], words[2])
		return nil
	case "snapshots":
		return b.taken.Load()
	case "followed":
		defer time.AfterFunc(timeout, func() { log.Fatal("no mark arrived") }).Stop()
		return <-b.last
	case "keep":
		for i := range count(2) {
			lost, _, err := b.client(0).lock(child(words[1], i))
			must(err)
			b.leases = append(b.leases, lost)
		}
		return nil
	case "kept":
		return countOpen(b.leases...)
	}
	panic("unknown command " + words[0])
}

func (b *bench) client(index int) *client {
	for len(b.clients) <= index {
		b.clients = append(b.clients, b.connect(len(b.clients)))
	}
	return b.clients[index]
}

func (b *bench) repeatJob(duration float64, name, path string, count, clients, goroutines int) map[string]int {
	var mutex sync.Mutex
	b.client(clients - 1)
	results, until := map[string]int{}, time.Now().Add(seconds(duration))
	inParallel(goroutines, func(i int) {
		for own, more := child(path, i), true; more; more = time.Now().Before(until) {
			result := fmt.Sprint(jobs[name](b.clients[i%clients], path, own, count))
			mutex.Lock()
			results[result]++
			mutex.Unlock()
		}
	})
	return results
}

func (b *bench) follow(path, mark string) {
	var loading sync.WaitGroup
	loading.Add(1)
	c, loaded := b.client(0), sync.OnceFunc(loading.Done)
	b.last = make(chan string)
	go func() {
		b.last <- c.watch(path, func(summary string) bool {
			b.taken.Add(1)
			loaded()
			return strings.HasSuffix(summary, " "+mark)
		})
	}()
	loading.Wait()
}

func child(path string, index int) string {
	return path + "/k" + strconv.Itoa(index)
}

func countOpen(channels ...<-chan struct{}) (count int) {
	for _, channel := range channels {
		select {
		case <-channel:
		default:
			count++
		}
	}
	return count
}
