// SPDX-License-Identifier: Apache-2.0

// Package curlew is the client of Curlew, a service for locks, elections and configuration.
//
// A [Client] moves to another node when one fails, and repeats writes without applying them twice.
// It renews its locks in the background, and ends the context of a lock that it cannot keep:
//
//	leader, err := client.Lock(ctx, "/app/leader", hostname) // waits, also through outages
//	if err != nil {
//		return err
//	}
//	defer leader.Close()
//	work(leader.Context(), leader) // the context ends with the lock
//
// Goroutines can share a client, and all that it returns. The file example_test.go has examples.
// The package curlewtest gives each of your tests an empty node.
//
// # Settings
//
// With an empty [Config], the client reads these variables:
//
//	CURLEW_URL          the addresses of the nodes, such as n1,n2,n3
//	CURLEW_TOKEN_FILE   a file with your token or JWT; read for each attempt
//	CURLEW_AUTHORITY    the certificates to trust; read again for each connection
//	CURLEW_CERTIFICATE  a client certificate, with its key in CURLEW_KEY
//	CURLEW_FENCE        set by "curlew lock"; all writes then need that lock
//
// # Errors
//
// Each error is an [*Error]. Test it with [errors.Is] and a value such as [ErrNoNode]. If your
// context has ended the call, the error also matches that context's error.
//
// Trouble in the background has no call that could fail, so the client logs it as a warning to
// [Config.Logger]: a lost lease, a failed renewal, or a watch that is not live.
package curlew

// Comments in this package cite the rules of docs/writing-a-client.md by their numbers.
