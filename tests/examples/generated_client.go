// SPDX-License-Identifier: Apache-2.0
// Does the usual jobs with a client from oapi-codegen, and prints the result of each.
// docs/generated-clients.md has the command that makes the package app/curlew.
//
// Usage: generated_client URL
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"app/curlew"
)

const octets = "application/octet-stream"

var (
	ctx    = context.Background()
	client *curlew.ClientWithResponses
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A reply with an error status is no error. Its body is in the field for that status.
func must[T any](value T, err error) T {
	check(err)
	return value
}

func put(path, value string, params curlew.ZnodePutParams) *curlew.ZnodePutResponse {
	return must(client.ZnodePutWithBodyWithResponse(ctx, path, &params, octets, strings.NewReader(value)))
}

func get(path string, params curlew.ZnodeGetParams) *curlew.ZnodeGetResponse {
	return must(client.ZnodeGetWithResponse(ctx, path, &params))
}

func values() {
	parents := curlew.ZnodePutParams{Parents: new(true)}
	fmt.Println("text", put("/app/a b/text", "grün€", parents).StatusCode())
	fmt.Println("json", put("/app/json", `{"max": 10}`, parents).StatusCode())
	fmt.Println("bytes", put("/app/bytes", "\x00\xff\r\n", parents).StatusCode())
	fmt.Println("get", *get("/app/a b/text", curlew.ZnodeGetParams{}).JSON200.Data)
}

func compareAndSet() {
	made := put("/app/colour", "blue", curlew.ZnodePutParams{IfNoneMatch: new("*")})
	unchanged := curlew.ZnodePutParams{IfMatch: new(made.HTTPResponse.Header.Get("ETag"))}
	fmt.Println("compare-and-set", put("/app/colour", "red", unchanged).StatusCode(), put("/app/colour", "late", unchanged).StatusCode())
}

func lists() {
	fmt.Printf("list %q\n", *get("/app", curlew.ZnodeGetParams{View: new(curlew.ZnodeGetParamsViewChildren)}).JSON200.Children)
	tree := curlew.ZnodeGetParams{View: new(curlew.ZnodeGetParamsViewTree), Detail: new(curlew.ZnodeGetParamsDetailData)}
	fmt.Print("tree")
	for _, node := range *get("/app/a b", tree).JSON200.Nodes {
		fmt.Printf(" %q=%q", node.Path, *node.Data)
	}
	fmt.Println()
}

func transaction() {
	ops := make([]curlew.MultiRequest_Ops_Item, 2)
	check(ops[0].FromCheckOp(curlew.CheckOp{Path: "/app/colour", Version: new(int64(1))}))
	check(ops[1].FromCreateOp(curlew.CreateOp{Path: "/app/size", Data: new("large")}))
	reply := must(client.MultiPostWithResponse(ctx, nil, curlew.MultiRequest{Ops: ops}))
	fmt.Println("transaction", len(reply.JSON200.Results))
}

func session() {
	opened := must(client.SessionsPostWithResponse(ctx, nil, curlew.SessionRequest{TimeoutMs: 60000})).JSON201
	params := curlew.ZnodePostParams{Ephemeral: new(true), CurlewSession: &opened.Credential}
	must(client.ZnodePostWithBodyWithResponse(ctx, "/app/alive", &params, octets, strings.NewReader("n1")))
	export := curlew.ZnodeGetParams{View: new(curlew.ZnodeGetParamsViewTree), Detail: new(curlew.ZnodeGetParamsDetailData)}
	alive := (*get("/app/alive", export).JSON200.Nodes)[0]
	must(client.SessionDeleteWithResponse(ctx, opened.Id, &curlew.SessionDeleteParams{CurlewSession: &opened.Credential}))
	fmt.Println("session", *alive.Ephemeral, get("/app/alive", curlew.ZnodeGetParams{}).StatusCode())
}

func longPoll() {
	since := get("/app/colour", curlew.ZnodeGetParams{}).HTTPResponse.Header.Get("X-Zxid")
	quiet := get("/app/colour", curlew.ZnodeGetParams{Wait: new("50ms"), Since: &since})
	go put("/app/colour", "green", curlew.ZnodePutParams{})
	changed := get("/app/colour", curlew.ZnodeGetParams{Wait: new("1m"), Since: &since})
	fmt.Println("long poll", quiet.StatusCode(), *changed.JSON200.Data)
}

func lock() {
	lease := curlew.LockPostParams{Ttl: new("1h"), Accept: new("application/json")}
	token := must(client.LockPostWithTextBodyWithResponse(ctx, "/jobs/report", &lease, "first")).JSON200.Token
	refused := must(client.LockPostWithTextBodyWithResponse(ctx, "/jobs/report", &lease, "second"))
	renewed := must(client.LockPutWithTextBodyWithResponse(ctx, "/jobs/report", &curlew.LockPutParams{Token: token}, ""))
	released := must(client.LockDeleteWithResponse(ctx, "/jobs/report", &curlew.LockDeleteParams{Token: token}))
	fmt.Println("lock", refused.ApplicationproblemJSON409.Type, renewed.JSON200.Value, released.StatusCode())
}

func group() {
	lease := curlew.GroupPostParams{Ttl: new("1h"), Accept: new("application/json")}
	must(client.GroupPostWithTextBodyWithResponse(ctx, "/web", &lease, "web:80"))
	listed := must(must(client.GroupGetWithResponse(ctx, "/web", nil)).JSON200.AsGroupOrPlace())
	fmt.Println("group", (*listed.Members)[0].Value)
}

// This call sends the body `null`.
func counter() {
	params := curlew.ZnodePatchParams{Add: new(int64(1<<53 - 1))}
	reply := must(client.ZnodePatchWithApplicationMergePatchPlusJSONBodyWithResponse(ctx, "/hits", &params, nil))
	fmt.Println("counter", *reply.JSON201.Number)
}

func main() {
	client = must(curlew.NewClientWithResponses(os.Args[1]))
	for _, job := range []func(){values, compareAndSet, lists, transaction, session, longPoll, lock, group, counter} {
		job()
	}
	problem := get("/missing", curlew.ZnodeGetParams{}).ApplicationproblemJSON404
	fmt.Println("error", problem.Type, problem.Outcome)
	cluster := must(client.ClusterGetWithResponse(ctx)).JSON200
	fmt.Println("cluster", len(cluster.Members), *cluster.Leader == cluster.Node)
}
