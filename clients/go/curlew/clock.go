// SPDX-License-Identifier: Apache-2.0

package curlew

import (
	"context"
	"time"
)

// An instant is a reading of now.
type instant = time.Duration

// never is later than any instant. Adding a timeout to it does not overflow.
const never instant = 1 << 61

// wallTime converts an instant for the deadlines of package net.
func wallTime(at instant) time.Time {
	return time.Now().Add(at - now())
}

// pause returns early, and false, if ctx ends.
func pause(ctx context.Context, duration time.Duration) bool {
	await(ctx, nil, duration)
	return ctx.Err() == nil
}

// await waits until done is closed, ctx ends, or the duration is over.
func await(ctx context.Context, done <-chan struct{}, duration time.Duration) {
	if duration <= 0 {
		return
	}
	select {
	case <-done:
	case <-ctx.Done():
	case <-time.After(duration):
	}
}

// either returns a context that ends with ctx or with other.
func either(ctx, other context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(other, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}
