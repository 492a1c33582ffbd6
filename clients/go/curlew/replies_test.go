// SPDX-License-Identifier: Apache-2.0

package curlew

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

// endless answers with the head, and then with pieces until the client closes the connection.
func endless(head string, piece func(number int) string) func(*http.Request, net.Conn) {
	return func(_ *http.Request, connection net.Conn) {
		_, err := io.WriteString(connection, head)
		for number := 0; err == nil; number++ {
			_, err = io.WriteString(connection, piece(number))
		}
	}
}

func TestAnEndlessReplyIsCutOff(t *testing.T) {
	defer func(old int) { replyMax = old }(replyMax)
	replyMax = 1 << 20
	filler := strings.Repeat("a", 1<<16)
	for name, test := range map[string]struct{ head, piece string }{
		"header":      {"HTTP/1.1 200 OK\r\nA: ", filler},
		"continue":    {"", "HTTP/1.1 100 Continue\r\n\r\n"},
		"body":        {streamHead, filler},
		"length":      {"HTTP/1.1 200 OK\r\nX-Zxid: 7\r\nContent-Length: 99999999999\r\n\r\n", filler},
		"problem":     {"HTTP/1.1 500 No\r\nX-Zxid: 7\r\nContent-Type: application/json\r\n\r\n", filler},
		"line":        {streamHead, filler},
		"no protocol": {"SSH-2.0\r\n", filler},
	} {
		t.Run(name, func(t *testing.T) {
			piece := test.piece
			client := connect(t, Config{URLs: serve(t, endless(test.head, func(int) string { return piece })).urls})
			x := &exchange{address: client.nodes.current.Load(), request: &request{method: "GET", target: "/"},
				patience: never, silence: never, deadline: never} // so only its size can end it
			var err error
			if name != "line" {
				_, err = x.fetch(ctx)
			} else if err = x.send(ctx); err == nil {
				err = readEvents(x, func(*event) error { return nil })
				x.finish()
			}
			if err == nil {
				t.Error("the reply counts")
			}
		})
	}
}

func TestWhatTheClientGathersHasALimit(t *testing.T) {
	defer func(old int) { gatherMax = old }(gatherMax)
	gatherMax = 1 << 16
	created := func(number int) string {
		return fmt.Sprintf(`{"event":"created","path":"/a/%d",%s}`+"\n", number, someStat)
	}
	for name, head := range map[string]string{"copy": streamHead, "changes": streamHead + `{"event":"bookmark","id":"1"}` + "\n"} {
		t.Run(name, func(t *testing.T) {
			watch, err := connect(t, Config{URLs: serve(t, endless(head, created)).urls}).Watch(ctx, "/a")
			if err == nil {
				eventually(t, "the refusal", func() bool { return watch.Snapshot().State == "refused" })
				err = watch.Snapshot().Err
			}
			fails(t, err, "too-large")
		})
	}
	t.Run("children", func(t *testing.T) {
		node := serve(t, func(_ *http.Request, connection net.Conn) {
			io.WriteString(connection, reply(200, `{"children":[],"next":"a"}`))
		})
		fails(t, second(connect(t, Config{URLs: node.urls}).Children(ctx, "/a")), "too-large")
	})
}

func TestResultsMustBeWholeAndAsManyAsTheOperations(t *testing.T) {
	for body, isGood := range map[string]bool{
		`{"zxid":1,"results":[{}]}`: true, `{"results":[{}]`: false, `{"results":[]}`: false,
		`{"results":[{},{}]}`: false, `{"results":[{},1]}`: false, `{"results":null}`: false, `{}`: false,
	} {
		if _, err := decodeResults([]byte(body), []Op{{Op: "check"}}); (err == nil) != isGood {
			t.Error(body, err)
		}
	}
}

func TestSurplusResultsTakeNoMemory(t *testing.T) {
	body := []byte(`{"results":[{}` + strings.Repeat(",{}", 1<<16) + `]}`)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	decodeResults(body, []Op{{Op: "check"}})
	if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > uint64(10*len(body)) {
		t.Error("bytes:", after.TotalAlloc-before.TotalAlloc)
	}
}

// goodBody is what a node might send.
func goodBody(request *http.Request) (body string, isStream bool) {
	switch target := request.URL.String(); {
	case strings.Contains(target, "/v1/watch"):
		return `{"event":"snapshot",` + someZnode[1:] + "\n" + `{"event":"bookmark","id":"1","denied":["/a/c"]}` + "\n" +
			`{"event":"changed","id":"2","denied":false,` + someZnode[1:] + "\n", true
	case strings.Contains(target, "passive"):
		return `{"event":"waiting"}` + "\n" + `{"event":"held"}` + "\n" + `{"event":"lost","reason":"replaced"}` + "\n", true
	case strings.Contains(target, "/v1/cluster"):
		return `{"members":[{"client":"http://` + request.Host + `"}]}`, false
	case strings.Contains(target, "/v1/multi"):
		return `{"results":[` + someZnode + "," + someZnode + `]}`, false
	}
	return `{"id":"1","credential":"c","children":["a"],"type":"/problems/a","outcome":"unknown",` + someZnode[1:], false
}

var jsonValue = regexp.MustCompile(`"[^"]*"|\d+|\[[^\[\]]*\]|\{[^{}]*\}`)

// spoil replaces one value or name in a JSON text.
func spoil(random *rand.Rand, body string) string {
	others := []string{"null", "true", "-1", "1e99", `""`, `"\r\n"`, "[]", "[null]", "{}", `"bookmark"`, `"deleted"`, "", "\n"}
	from := random.IntN(len(body))
	at := jsonValue.FindStringIndex(body[from:])
	if at == nil {
		return body[:from]
	}
	return body[:from+at[0]] + others[random.IntN(len(others))] + body[from+at[1]:]
}

func TestNoReplyMakesTheClientPanic(t *testing.T) {
	defer log.SetOutput(log.Writer())
	log.SetOutput(io.Discard)
	var mutex sync.Mutex
	random := rand.New(rand.NewPCG(1, 1))
	node := serve(t, func(request *http.Request, connection net.Conn) {
		mutex.Lock()
		body, isStream := goodBody(request)
		body, status := spoil(random, body), []int{200, 200, 200, 200, 204, 304, 412, 503}[random.IntN(8)]
		mutex.Unlock()
		if isStream && status == 200 {
			io.WriteString(connection, streamHead+body)
			connection.Close()
		} else {
			io.WriteString(connection, reply(status, body))
		}
	})
	client := connect(t, Config{URLs: node.urls[:1], Timeout: time.Second})
	var group sync.WaitGroup
	for name, call := range calls(client) {
		for range 100 {
			group.Go(func() {
				limited, cancel := context.WithTimeout(ctx, 2*time.Second)
				defer cancel()
				err := call(limited)
				if _, isOurs := err.(*Error); err != nil && (!isOurs || err.Error() == "") {
					t.Errorf("%s: %#v", name, err)
				}
			})
		}
	}
	group.Wait()
}
