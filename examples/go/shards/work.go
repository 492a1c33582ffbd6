package main

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/curlew/curlew/clients/go/curlew"
)

// work stands in for your work on one shard. It must return as soon as ctx ends.
//
// The Mzxid of the claim is a fencing token: it is greater than those of the shard's earlier holders.
// Send it with your writes to another data store, so that the store can refuse late ones.
func work(ctx context.Context, session *curlew.Lease, shard int, claim curlew.Znode) error {
	// Held reads the clock. When a paused process wakes up, ctx can end a moment too late.
	holds := func(event string) bool {
		at, held := time.Now(), session.Held()
		if held {
			slog.Debug(event, "shard", shard, "token", claim.Mzxid, "at", at.UnixMicro())
		}
		return held
	}
	defer holds("stop")
	for ctx.Err() == nil && holds("step") {
		// The session outlasts a handover, so only the check refuses a write that arrives after one.
		_, err := session.Transaction(ctx,
			curlew.Op{Op: "check", Path: claim.Path, If: curlew.IfMzxid(claim.Mzxid)},
			curlew.Op{Op: "put", Path: fmt.Sprint("/shards/results/", shard), Data: fmt.Append(nil, claim.Mzxid)})
		if err != nil && ctx.Err() == nil {
			return err
		}
		sleep(ctx, time.Second)
	}
	return nil
}
