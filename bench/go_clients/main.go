// SPDX-License-Identifier: Apache-2.0

// The Go clients of starved.py and client_costs.py. Built with the tag "etcd", they are etcd's.
//
//	PROGRAM KIND HOST:PORT,... [AUTHORITY]
//
// It takes the commands of starved_clients.py and client_jobs.py. "repeat" can have two more words:
// the number of clients, and that of the goroutines that share them.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	timeout = 10 * time.Second
	timely  = 2 * time.Second
	keys    = 11
	calls   = 32
)

var ctx = context.Background()

type bench struct {
	hosts   []string
	trust   *tls.Config
	losses  atomic.Int32
	writers []*client
	costs
}

func main() {
	slog.SetDefault(slog.New(slog.NewTextHandler(io.Discard, nil)))
	log.SetOutput(os.Stderr)
	b := &bench{hosts: strings.Split(os.Args[2], ",")}
	if len(os.Args) > 3 {
		authority, err := os.ReadFile(os.Args[3])
		must(err)
		b.trust = &tls.Config{RootCAs: x509.NewCertPool()}
		b.trust.RootCAs.AppendCertsFromPEM(authority)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		must(json.NewEncoder(os.Stdout).Encode(b.run(strings.Fields(lines.Text()))))
	}
}

func (b *bench) run(words []string) any {
	count := func(index int) int { return int(number(words[index])) }
	switch words[0] {
	case "hold":
		return b.hold(count(1), 0)
	case "spread":
		return b.hold(count(1), 1)
	case "lost":
		return b.losses.Load()
	case "prepare":
		b.prepare(count(1))
		return nil
	case "flood":
		data := random(count(2))
		return repeat(count(1), number(words[3]), func(i int) error { return b.write(i%len(b.writers), data) })
	case "offer":
		return b.offer(random(count(1)), strings.Split(words[2], ","))
	}
	return b.runJob(words)
}

func (b *bench) connect(first int) *client {
	first %= len(b.hosts)
	return connect(append(append([]string{}, b.hosts[first:]...), b.hosts[:first]...), b.trust)
}

func (b *bench) hold(count, step int) int {
	inParallel(4, func(first int) {
		for i := first; i < count; i += 4 {
			lost, _, err := b.connect(step * i).lock(fmt.Sprintf("/locks/%d-%d", os.Getpid(), i))
			must(err)
			go func() {
				<-lost
				b.losses.Add(1)
			}()
		}
	})
	return count
}

func (b *bench) prepare(count int) {
	for len(b.writers) < count {
		b.writers = append(b.writers, b.connect(len(b.writers)))
		must(b.write(len(b.writers)-1, nil))
	}
}

func (b *bench) write(writer int, data []byte) error {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return b.writers[writer].put(limited, fmt.Sprint("/values/", writer%keys), data)
}

// offer returns for each second the writes that succeeded in it, and those due in it that were late.
func (b *bench) offer(data []byte, rates []string) [][2]int {
	var mutex sync.Mutex
	var group sync.WaitGroup
	counts, running := make([][2]int, len(rates)), make([]int, len(b.writers))
	began := time.Now()
	call := func(writer int, due time.Duration) {
		err := b.write(writer, data)
		end := time.Since(began)
		mutex.Lock()
		defer mutex.Unlock()
		if running[writer]--; err == nil && int(end.Seconds()) < len(counts) {
			counts[int(end.Seconds())][0]++
		}
		if err == nil && end < due+timely {
			counts[int(due.Seconds())][1]--
		}
	}
	for i, due := 0, time.Duration(0); int(due.Seconds()) < len(rates); i++ {
		time.Sleep(due - time.Since(began))
		mutex.Lock()
		counts[int(due.Seconds())][1]++
		if writer := i % len(running); running[writer] < calls {
			running[writer]++
			at := due
			group.Go(func() { call(writer, at) })
		}
		mutex.Unlock()
		due += seconds(1 / number(rates[int(due.Seconds())]))
	}
	group.Wait()
	return counts
}

// repeat returns how many calls have succeeded in each second.
func repeat(goroutines int, duration float64, call func(int) error) float64 {
	var done atomic.Int64
	until := time.Now().Add(seconds(duration))
	inParallel(goroutines, func(i int) {
		for time.Now().Before(until) {
			if call(i) == nil && time.Now().Before(until) {
				done.Add(1)
			}
		}
	})
	return float64(done.Load()) / duration
}

func inParallel(count int, run func(int)) {
	var group sync.WaitGroup
	for i := range count {
		group.Go(func() { run(i) })
	}
	group.Wait()
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	must(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func random(size int) []byte {
	data := make([]byte, size)
	rand.Read(data)
	return data
}

func number(text string) float64 {
	value, err := strconv.ParseFloat(text, 64)
	must(err)
	return value
}

func seconds(count float64) time.Duration {
	return time.Duration(count * float64(time.Second))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
