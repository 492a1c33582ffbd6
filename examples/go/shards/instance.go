package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/curlew/curlew/clients/go/curlew"
)

const shards = 200

// An instance lasts as long as its session.
type instance struct {
	name    string
	session *curlew.Lease
	holders *curlew.Watch
}

// serve holds this instance's shards until the program stops, or until anything fails.
//
// Each failure ends the session. After a write that may have been applied, the instance cannot tell
// which znodes it owns, and the end of the session deletes them all.
func serve(stopped context.Context, client *curlew.Client, name string) error {
	session, err := client.Session(stopped)
	if err != nil {
		return err
	}
	defer session.Close() // hands over all shards in one transaction
	var running sync.WaitGroup
	defer running.Wait() // but only after their work has stopped
	ctx, fail := context.WithCancelCause(session.Context())
	defer fail(nil)
	defer context.AfterFunc(stopped, func() { fail(nil) })()

	entry, err := session.Create(ctx, "/shards/instances/i-", []byte(name), curlew.Ephemeral, curlew.Sequential)
	if err != nil {
		return err
	}
	instances, err := client.Watch(ctx, "/shards/instances")
	if err != nil {
		return err
	}
	defer instances.Close()
	holders, err := client.Watch(ctx, "/shards/holders")
	if err != nil {
		return err
	}
	defer holders.Close()

	in, releases := &instance{name, session, holders}, map[int]context.CancelFunc{}
	for snapshot := range instances.All(ctx) {
		if _, listed := snapshot.Znodes.Get(entry.Path); !listed {
			return fmt.Errorf("%s is deleted, or cannot be read", entry.Path)
		}
		for shard := range shards {
			release, had := releases[shard]
			if wants := owner(shard, snapshot.Members) == name; wants && !had {
				wanted, release := context.WithCancel(ctx)
				releases[shard] = release
				running.Go(func() {
					if err := in.hold(ctx, wanted, shard); err != nil {
						fail(err)
					}
				})
			} else if had && !wants {
				release()
				delete(releases, shard)
			}
		}
		slog.Info("my share", "shards", len(releases), "instances", len(snapshot.Members))
	}
	return context.Cause(ctx)
}

// owner returns the name with the highest hash for this shard (rendezvous hashing). When an instance
// comes or goes, only its own shards move.
func owner(shard int, names []string) (best string) {
	var highest string
	for _, name := range names {
		if hash := sha256.Sum256(fmt.Append(nil, shard, "/", name)); string(hash[:]) > highest {
			best, highest = name, string(hash[:])
		}
	}
	return best
}

// hold waits until the shard is free, and works on it while it is wanted. Its writes do not end with
// wanted, because their outcome would then be unknown.
func (in *instance) hold(ctx, wanted context.Context, shard int) error {
	path := fmt.Sprint("/shards/holders/", shard)
	for wanted.Err() == nil {
		snapshot := in.holders.Snapshot()
		if _, taken := snapshot.Znodes.Get(path); !taken {
			claim, err := in.session.Create(ctx, path, []byte(in.name), curlew.Ephemeral)
			if err == nil {
				if err := work(wanted, in.session, shard, claim); err != nil {
					return err
				}
				return in.session.Delete(ctx, path, curlew.IfMzxid(claim.Mzxid))
			} else if !errors.Is(err, curlew.ErrNodeExists) {
				return err
			}
		}
		// The wait has a limit, because a znode that comes and goes quickly may be in no snapshot.
		limited, cancel := context.WithTimeout(wanted, time.Second)
		in.holders.Next(limited, snapshot)
		cancel()
	}
	return nil
}
