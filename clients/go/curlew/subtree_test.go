// SPDX-License-Identifier: Apache-2.0

package curlew

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// copyOnly returns a watch without a stream, and a function that applies changes to it.
func copyOnly() (*Watch, func(...change)) {
	w := &Watch{subtree: new(subtree), shown: new(Snapshot)}
	return w, func(changes ...change) { (&follower{Watch: w, pending: changes}).commit("") }
}

func TestEachSnapshotKeepsItsZnodesAndMembers(t *testing.T) {
	random, model := rand.New(rand.NewPCG(1, 2)), map[string]copied{}
	watch, commit := copyOnly()
	taken := map[*Snapshot][]copied{}
	for zxid := range int64(3000) {
		c := change{Path: fmt.Sprint("/a/", random.IntN(100)), Data: fmt.Append(nil, zxid), Mzxid: zxid}
		c.memberSince, c.removes = random.Int64N(2)*random.Int64N(300), random.IntN(3) == 0
		if model[c.Path] = c.copied; c.removes {
			delete(model, c.Path)
		}
		if commit(c); random.IntN(5) == 0 {
			taken[watch.Snapshot()] = slices.SortedFunc(maps.Values(model), func(a, b copied) int { return cmp.Compare(a.Path, b.Path) })
		}
	}
	for snapshot, want := range taken {
		var listed []copied
		for path, znode := range snapshot.Znodes.All() {
			if found, exists := snapshot.Znodes.Get(path); !exists || found.Mzxid != znode.Mzxid {
				t.Fatal("Get differs from All at", path)
			}
			listed = append(listed, copied{Znode: znode})
		}
		if !slices.EqualFunc(listed, want, copied.equals) || snapshot.Znodes.Len() != len(want) {
			t.Fatal("the znodes are", listed, "and not", want)
		}
		want = slices.DeleteFunc(want, func(c copied) bool { return c.memberSince == 0 })
		slices.SortStableFunc(want, func(a, b copied) int { return cmp.Compare(a.memberSince, b.memberSince) })
		if !slices.EqualFunc(snapshot.Members, want, func(value string, c copied) bool { return value == string(c.Data) }) {
			t.Fatal("the members are", snapshot.Members, "and not", want)
		}
	}
}

func TestAChangeCopiesOnlyAFewZnodes(t *testing.T) {
	watch, commit := copyOnly()
	for i := range 10_000 {
		commit(change{Path: fmt.Sprintf("/a/%05d", i), memberSince: int64(i % 2 * i)})
	}
	before := watch.Snapshot()
	commit(change{Path: "/a/05000", Mzxid: 1})
	after, compared := watch.Snapshot(), 0
	after.Znodes.root.equals(before.Znodes.root, func(copied, copied) bool {
		compared++
		return true
	})
	if compared == 0 || compared > 100 || &before.Members[0] != &after.Members[0] {
		t.Error("it has copied the members, or znodes:", compared)
	}
}

func TestASnapshotStaysWhileNothingDiffers(t *testing.T) {
	watch, commit := copyOnly()
	var all []change
	for i := range 100 {
		all = append(all, change{Path: fmt.Sprint("/a/", i)})
	}
	commit(all...)
	first := watch.Snapshot()
	if commit(change{Path: "/b"}, change{Path: "/b", removes: true}); watch.Snapshot() != first {
		t.Error("a znode that came and went makes a difference")
	}
	slices.Reverse(all)
	watch.subtree = new(subtree)
	if commit(all...); watch.Snapshot() != first {
		t.Error("an equal copy makes a difference")
	}
}

func TestMembersAreTheEphemeralChildrenAndEntries(t *testing.T) {
	for _, test := range []struct {
		root, path, owner string
		isMember          bool
	}{
		{"/", "/a", "1", true}, {"/", "/", "1", false}, {"/a", "/a", "1", false}, {"/a", "/a/b/c", "1", false},
		{"/a", "/ab/c", "1", false}, {"/a", "/a/b", "", false}, {"/a", "/a/member-0000000001", "", true},
		{"/a", "/a/1__lock__0000000001", "", true}, {"/a", "/a/__rlock__0000000001", "", true},
		{"/a", "/a/a-member-0000000001", "", false}, {"/a", "/a/member-00000000001", "", false},
	} {
		var e event
		succeeds(t, json.Unmarshal(fmt.Appendf(nil, `{"path":%q,"stat":{"czxid":1,"ephemeralOwner":%q}}`, test.path, test.owner), &e))
		if c, err := e.change(test.root); err != nil || (c.memberSince != 0) != test.isMember {
			t.Error(test, err)
		}
	}
}

func TestZnodesAreLikeAMapInJSONAndInPrint(t *testing.T) {
	watch, commit := copyOnly()
	commit(change{Path: "/b", Data: []byte("a")}, change{Path: "/a"})
	znodes := watch.Snapshot().Znodes
	got, err := json.Marshal(znodes)
	if want, _ := json.Marshal(maps.Collect(znodes.All())); err != nil || string(got) != string(want) {
		t.Error(string(got), err)
	}
	var read Znodes
	succeeds(t, json.Unmarshal(got, &read))
	if !read.root.equals(znodes.root, copied.equals) || read.Len() != 2 || !strings.HasPrefix(fmt.Sprint(read), "map[/a:{/a") {
		t.Error(read)
	}
}

func TestAllEndsWithItsContextAndWithClose(t *testing.T) {
	client, top := connect(t, Config{}), unusedPath()
	watch, err := client.Watch(ctx, top)
	succeeds(t, err)
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	var sizes []int
	for snapshot := range watch.All(limited) {
		if sizes = append(sizes, snapshot.Znodes.Len()); len(sizes) == 1 {
			succeeds(t, second(client.Put(ctx, top, nil)))
		} else if snapshot.Znodes.Len() == 1 {
			cancel()
		}
	}
	for range watch.All(ctx) {
		watch.Close()
	}
	if sizes[0] != 0 || sizes[len(sizes)-1] != 1 {
		t.Error(sizes)
	}
}

func TestWarningsGoToTheLogger(t *testing.T) {
	var logged strings.Builder
	client, top := connect(t, Config{Logger: slog.New(slog.NewTextHandler(&logged, nil))}), unusedPath()
	lock, err := client.Lock(ctx, top, "")
	succeeds(t, err)
	succeeds(t, second(client.Do(ctx, "DELETE", fmt.Sprint("/v1/locks", top, "?token=", lock.Fence()), nil, nil)))
	<-lock.Context().Done()
	if client.Close(); !strings.Contains(logged.String(), "curlew: "+top+": the lock has ended") {
		t.Error("the log has:", logged.String())
	}
}
