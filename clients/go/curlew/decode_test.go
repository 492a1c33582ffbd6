// SPDX-License-Identifier: Apache-2.0

package curlew_test

import (
	"encoding/base64"
	"encoding/json/jsontext"
	"fmt"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/curlew/curlew/clients/go/curlew"
)

func ExampleSnapshot_Decode() {
	ctx, client := connect()
	defer client.Close()
	_, err := client.Transaction(ctx,
		curlew.Op{Op: "put", Path: "/shop/settings/db/max-size", Data: []byte("20")},
		curlew.Op{Op: "put", Path: "/shop/settings/timeout", Data: []byte("1m30s")})
	check(err)
	watch, err := client.Watch(ctx, "/shop/settings")
	check(err)
	defer watch.Close()

	type Settings struct {
		DB      struct{ MaxSize int }
		Timeout time.Duration
		Zones   []string
	}
	settings, err := watch.Snapshot().Decode(Settings{Timeout: time.Second, Zones: []string{"a"}})
	fmt.Printf("%+v %v\n", settings, err)
	// Output: {DB:{MaxSize:20} Timeout:1m30s Zones:[a]} <nil>
}

type pool struct {
	Host    string
	MaxSize uint8
}

type embedded struct{ Region string }

type shop struct {
	*embedded
	Name    string
	Renamed string `json:"log.file"`
	Skipped string `json:"-"`
	Port    int
	Quoted  int64 `json:",string"`
	Ratio   *float64
	Debug   bool
	Timeout time.Duration
	Pauses  []time.Duration
	Zones   []string
	Key     []byte
	Level   slog.Level
	Address netip.Addr
	Large   *big.Int
	Raw     jsontext.Value
	DB      pool
	Spare   *pool
	Pools   map[string]*pool
	Weights map[int]int
	Other   any
	Rest    struct {
		All map[string]string `json:",embed"`
	}
}

func shopDefaults() shop {
	s := shop{embedded: &embedded{"eu"}, Name: "shop", Port: 80, Ratio: new(0.5), Zones: []string{"x", "y"},
		Key: []byte("old key"), Large: big.NewInt(7), DB: pool{"db", 1}, Spare: &pool{"spare", 2},
		Pools: map[string]*pool{"a": {"a", 3}}, Other: map[string]any{"old": "1"}}
	s.Rest.All = map[string]string{"old": "1"}
	return s
}

// snapshotOf takes paths below top and their values in turn, and adds the parents.
func snapshotOf(t *testing.T, top string, pairs ...string) *curlew.Snapshot {
	values := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		name := path.Join(top, pairs[i])
		for values[name] = pairs[i+1]; name != top; values[name] += "" {
			name = path.Dir(name)
		}
	}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		w.Header().Set("X-Zxid", "1")
		for name, value := range values {
			fmt.Fprintf(w, `{"event":"snapshot","path":%q,"data":%q,"encoding":"base64","stat":{}}`+"\n",
				name, base64.StdEncoding.EncodeToString([]byte(value)))
		}
		fmt.Fprintln(w, `{"event":"bookmark","id":"a.1"}`)
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	defer node.Close()
	urls := []string{node.URL, node.URL + "/again"} // with two, the client asks for no further ones
	client, err := curlew.New(curlew.Config{URLs: urls, Timeout: time.Minute})
	check(err)
	defer client.Close()
	watch, err := client.Watch(t.Context(), top)
	if err != nil {
		t.Fatal(err)
	}
	return watch.Snapshot()
}

func TestDecodeSetsFieldsAndLeavesTheDefaultsAlone(t *testing.T) {
	for _, c := range []struct {
		znodes []string
		change func(*shop)
	}{
		{[]string{"db/max-size", "20"}, func(s *shop) { s.DB.MaxSize = 20 }},
		{[]string{"DB/MAX_SIZE", "20"}, func(s *shop) { s.DB.MaxSize = 20 }},
		{[]string{"log.file", "a", "renamed", "b", "skipped", "c"}, func(s *shop) { s.Renamed = "a" }},
		{[]string{"new", "\xff", "newer/a", "1", "db/new", "1"}, func(s *shop) {}},
		{[]string{"name", ` "a" \n `}, func(s *shop) { s.Name = ` "a" \n ` }},
		{[]string{"name", "null"}, func(s *shop) { s.Name = "null" }},
		{[]string{"name", "1.10"}, func(s *shop) { s.Name = "1.10" }},
		{[]string{"name", "", "port", "1"}, func(s *shop) { s.Name, s.Port = "", 1 }},
		{[]string{"name", "\ufeffa \r\n \n"}, func(s *shop) { s.Name = "a " }},
		{[]string{"name", "\ufeffa\r\nb\n"}, func(s *shop) { s.Name = "\ufeffa\r\nb\n" }},
		{[]string{"key", "\xff\x00\n"}, func(s *shop) { s.Key = []byte("\xff\x00\n") }},
		{[]string{"port", "\ufeff5432\r\n", "debug", "true\n", "timeout", "\ufeff30s \r\n"},
			func(s *shop) { s.Port, s.Debug, s.Timeout = 5432, true, 30*time.Second }},
		{[]string{"quoted", "9007199254740993"}, func(s *shop) { s.Quoted = 9007199254740993 }},
		{[]string{"ratio", "1.10", "timeout", "0"}, func(s *shop) { s.Ratio = new(1.1) }},
		{[]string{"zones", `["a"]`, "pauses", "\ufeff[\r\n\"1s\"\r\n]\r\n"},
			func(s *shop) { s.Zones, s.Pauses = []string{"a"}, []time.Duration{time.Second} }},
		{[]string{"level", "warn\n", "address", "::1", "large", "9"},
			func(s *shop) { s.Level, s.Address, s.Large = slog.LevelWarn, netip.IPv6Loopback(), big.NewInt(9) }},
		{[]string{"raw", `{"a": 1}`}, func(s *shop) { s.Raw = jsontext.Value(`{"a": 1}`) }},
		{[]string{"spare/host", "b"}, func(s *shop) { s.Spare.Host = "b" }},
		{[]string{"spare", `{"max-size":9}`}, func(s *shop) { s.Spare.MaxSize = 9 }},
		{[]string{"pools/a/host", "b", "pools/~1/max-size", "4"},
			func(s *shop) { s.Pools["a"].Host, s.Pools["~1"] = "b", &pool{MaxSize: 4} }},
		{[]string{"pools", `{"a":{"host":"b"}}`}, func(s *shop) { s.Pools["a"].Host = "b" }},
		{[]string{"weights/1", "2", "weights/3", "4"}, func(s *shop) { s.Weights = map[int]int{1: 2, 3: 4} }},
		{[]string{"other/a/b", "1\n"}, func(s *shop) { s.Other = map[string]any{"a": map[string]any{"b": "1"}} }},
		{[]string{"region", "us", "rest/a", "1"}, func(s *shop) { s.Region, s.Rest.All["a"] = "us", "1" }},
		{[]string{"", "a note", "db", "a note", "db/host", "b"}, func(s *shop) { s.DB.Host = "b" }},
		{[]string{"", `{"port":1,"ratio":null}`}, func(s *shop) { s.Port, s.Ratio = 1, nil }},
		{[]string{"port", "1", "port/new", "2"}, func(s *shop) { s.Port = 1 }},
		{[]string{"db", "", "pools", "\n", "port", "1"}, func(s *shop) { s.Port = 1 }},
	} {
		for _, top := range []string{"/", "/app"} {
			defaults, want := shopDefaults(), shopDefaults()
			c.change(&want)
			if got, err := snapshotOf(t, top, c.znodes...).Decode(defaults); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%q below %s: got %+v, %v", c.znodes, top, got, err)
			}
			if !reflect.DeepEqual(defaults, shopDefaults()) {
				t.Errorf("%q has changed the defaults", c.znodes)
			}
		}
	}
}

func TestDecodeTakesAPointerOrAMap(t *testing.T) {
	snapshot, first, names := snapshotOf(t, "/app", "host", "b"), &pool{"a", 1}, map[string]string{"host": "a"}
	if got, err := snapshot.Decode(first); err != nil || *got != (pool{"b", 1}) || first.Host != "a" {
		t.Error(got, err, first)
	}
	if got, err := snapshot.Decode(names); err != nil || got["host"] != "b" || names["host"] != "a" {
		t.Error(got, err, names)
	}
}

func TestDecodeNamesTheZnodeButNotItsValue(t *testing.T) {
	app := func(pairs ...string) *curlew.Snapshot { return snapshotOf(t, "/app", pairs...) }
	hidden := app("port", "1")
	hidden.Denied = []string{"/app/db"}
	for _, c := range []struct {
		snapshot *curlew.Snapshot
		want     string
	}{
		{app("pools/a/host", "b", "port", "s3cret"), "wrong-value: /app/port must have a JSON value that fits the Go type int"},
		{app("port", "1.5"), "wrong-value: /app/port must have"},
		{app("port", "null"), "wrong-value: /app/port must have"},
		{app("port", "", "name", "a"), "wrong-value: /app/port must have"},
		{app("db/max-size", "256"), "wrong-value: /app/db/max-size must have a JSON value that fits the Go type uint8"},
		{app("debug", "yes"), "wrong-value: /app/debug must have true or false"},
		{app("timeout", "30"), "wrong-value: /app/timeout must have a duration, such as 30s"},
		{app("address", "s3cret"), "wrong-value: /app/address must have a text that fits the Go type netip.Addr"},
		{app("name", "s3cret\xff"), "wrong-value: /app/name must have a text"},
		{app("name/a", "s3cret"), "wrong-value: /app/name must have a text"},
		{app("zones", "s3cret,b"), "wrong-value: /app/zones must have a JSON value that fits the Go type []string"},
		{app("zones", `["a",1]`), "wrong-value: /app/zones must have"},
		{app("zones/0", "a"), "wrong-value: /app/zones must have"},
		{app("db", "s3cret"), "wrong-value: /app/db must have"},
		{app("db", `{"s3cret":1,"s3cret":2}`), "wrong-value: /app/db must have"},
		{app("db", `{"host":"s3cret"}`, "db/max-size", "1"), "wrong-value: /app/db has both a JSON object and children"},
		{app("weights/a", "1"), "wrong-value: /app/weights/a does not fit the Go type int"},
		{app("db/max-size", "1", "db/max_size", "2"), "wrong-value: /app/db/max_size sets the same field as another znode"},
		{app(), "no-node: /app has no values;"},
		{app("", "s3cret"), "wrong-value: /app must have a JSON value"},
		{app("", `{"port":1}`, "name", "a"), "wrong-value: /app has both a JSON object and children"},
		{app("db", `{"host":null}`), "wrong-value: /app/db must have"},
		{app("db", "", "name", "\n"), "no-node: /app has no values;"},
		{app("lock/1__lock__0000000001", "host-a"), "no-node: /app has no values;"},
		{snapshotOf(t, "/", "zookeeper/config", "a"), "no-node: / has no values;"},
		{hidden, "no-auth: you may not read /app/db"},
		{&curlew.Snapshot{State: "refused", Err: curlew.ErrUnauthenticated}, "unauthenticated: "},
	} {
		got, err := c.snapshot.Decode(shopDefaults())
		own, ok := err.(*curlew.Error)
		if !ok || !strings.HasPrefix(own.Error(), "curlew: "+c.want) || strings.Contains(fmt.Sprintf("%#v", *own), "s3cret") {
			t.Errorf("want %s, got %v", c.want, err)
		}
		if !reflect.DeepEqual(got, shopDefaults()) {
			t.Errorf("%s: the result is not the defaults", c.want)
		}
	}
}
