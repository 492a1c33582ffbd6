// Takes a lock, and counts in the znode /count until Ctrl-C, or until the lock is lost.
// See ../README.md for how to run it, and for what it leaves out.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"
)

var (
	errHeld = errors.New("another client holds the lock")
	errLost = errors.New("the lock is lost")
	client  = http.Client{ // follows no redirect, because that can turn a renewal into a GET
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
)

// send returns the body of a successful reply. With a fence, a write needs that lock.
func send(ctx context.Context, method, target, body, fence string) (string, error) {
	url := os.Getenv("CURLEW_URL") + target
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	if file := os.Getenv("CURLEW_TOKEN_FILE"); file != "" {
		token, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	}
	if fence != "" {
		request.Header.Set("Curlew-Lock", fence)
	}
	reply, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	bytes, err := io.ReadAll(reply.Body)
	text := strings.TrimSpace(string(bytes))
	switch {
	case err != nil:
		return "", err
	case reply.StatusCode/100 == 2 && reply.Header.Get("X-Zxid") != "": // not a proxy's own page
		return text, nil
	case strings.Contains(text, `"/problems/lock-held"`):
		return "", errHeld
	case strings.Contains(text, `"/problems/lock-lost"`):
		return "", errLost
	}
	return "", fmt.Errorf("%s %s: %s %s", method, target, reply.Status, text)
}

// sendWithin sends a request without a body, and gives up after the timeout.
func sendWithin(timeout time.Duration, method, target string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return send(ctx, method, target, "", "")
}

// sleep returns false if ctx has ended.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
	return ctx.Err() == nil
}

// hold waits for the lock, runs work, and releases the lock. The work must stop when its context ends.
func hold(ctx context.Context, name string, ttl time.Duration, work func(context.Context, string) error) error {
	lease := ttl * 9 / 10 // leaves time to stop the work
	take := fmt.Sprintf("/v1/locks%s?ttl=%dms", name, ttl.Milliseconds())
	sent := time.Now()
	fence, err := sendWithin(lease, "POST", take)
	for err == errHeld && sleep(ctx, time.Second) {
		sent = time.Now()
		fence, err = sendWithin(lease, "POST", take)
	}
	if err != nil {
		return err
	}
	entry := "/v1/locks" + name + "?token=" + fence
	defer sendWithin(ttl/4, "DELETE", entry) // if this fails, the ttl ends the lock

	held, stop := context.WithCancel(ctx)
	defer stop()
	deadline := time.AfterFunc(time.Until(sent.Add(lease)), stop)
	go func() {
		for sleep(held, time.Until(sent.Add(ttl/4))) {
			sent = time.Now() // the lease counts from the request, not from the reply
			if _, err := send(held, "PUT", entry, "", ""); err == nil {
				deadline.Reset(time.Until(sent.Add(lease)))
			} else if err == errLost {
				stop()
			}
		}
	}()
	err = work(held, fence)
	if held.Err() != nil && ctx.Err() == nil {
		return errLost
	}
	return err
}

func count(ctx context.Context, fence string) error {
	fmt.Println("working, token", fence)
	for n := 1; sleep(ctx, 200*time.Millisecond); n++ {
		if _, err := send(ctx, "PUT", "/v1/znodes/count", strconv.Itoa(n), fence); err != nil {
			return err
		}
	}
	return nil
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: lock /NAME TTL_SECONDS")
	}
	seconds, err := strconv.Atoi(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := hold(ctx, os.Args[1], time.Duration(seconds)*time.Second, count); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}
