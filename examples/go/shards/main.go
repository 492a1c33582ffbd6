// Spreads 200 shards over the instances of a service. See ../../README.md for how to run it.
//
// An instance has one session, which owns these ephemeral znodes:
//
//	/shards/instances/i-NUMBER  its name. From these names, each instance computes the shards that it wants.
//	/shards/holders/SHARD       one for each shard that it holds. Only this znode gives the right to work.
//
// So an old copy of the names can delay a handover, but cannot give a shard two holders.
package main

import (
	"context"
	"flag"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/curlew/curlew/clients/go/curlew"
)

func main() {
	timeout := flag.Duration("timeout", 10*time.Second, "how long a dead instance keeps its shards")
	verbose := flag.Bool("v", false, "log each step of the work")
	if flag.Parse(); flag.NArg() != 1 {
		log.Fatal("usage: shards [-timeout 10s] [-v] NAME")
	}
	if *verbose {
		slog.SetLogLoggerLevel(slog.LevelDebug)
	}
	stopped, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	client, err := curlew.New(curlew.Config{Timeout: *timeout}) // CURLEW_URL=n1,n2,n3
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for stopped.Err() == nil {
		if err := serve(stopped, client, flag.Arg(0)); stopped.Err() == nil {
			slog.Warn("holds no shards, and tries a new session", "reason", err)
			sleep(stopped, time.Second)
		}
	}
}

func sleep(ctx context.Context, duration time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
}
