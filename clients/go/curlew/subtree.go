// SPDX-License-Identifier: Apache-2.0

// The copy of a subtree that a watch keeps (rule 9).

package curlew

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"regexp"
	"slices"
)

// The entries of a lock or group with a ttl are not ephemeral.
var entryName = regexp.MustCompile(`(__r?lock__|/member-)[0-9]{10}$`)

// An event is a line of a watch's stream.
type event struct {
	record
	Event, ID   string
	Status      int
	DataOmitted bool            `json:"data_omitted"`
	Denied      json.RawMessage // true for a change; a list of paths for a bookmark
}

// A change sets or removes one znode.
type change struct {
	Znode
	removes     bool
	memberSince int64 // the czxid, if the znode is a member
}

// size is about the memory that the znode takes in a subtree.
func (z Znode) size() int {
	return len(z.Path) + len(z.Data) + 128
}

func (e *event) change(root string) (c change, err error) {
	if e.Event == "deleted" || string(e.Denied) == "true" {
		return change{Path: e.Path, removes: true}, nil
	}
	if c.Znode, err = e.znode(nil); err == nil && e.Path != root && path.Dir(e.Path) == root &&
		(e.Stat.EphemeralOwner != "" || entryName.MatchString(e.Path)) {
		c.memberSince = e.Stat.Czxid
	}
	return c, err
}

type subtree struct {
	znodes map[string]Znode
	ages   map[string]int64 // the czxid of each member
	denied []string         // as in the last confirmation; replaced, never changed
	size   int
}

func newSubtree() *subtree {
	return &subtree{znodes: map[string]Znode{}, ages: map[string]int64{}}
}

func (s *subtree) apply(c change) {
	if old, exists := s.znodes[c.Path]; exists {
		s.size -= old.size()
	}
	delete(s.ages, c.Path)
	if c.removes {
		delete(s.znodes, c.Path)
		return
	}
	s.znodes[c.Path] = c.Znode
	s.size += c.size()
	if c.memberSince != 0 {
		s.ages[c.Path] = c.memberSince
	}
	if at := slices.Index(s.denied, c.Path); at >= 0 { // it was replaced
		s.denied = slices.Delete(slices.Clone(s.denied), at, at+1)
	}
}

func (s *subtree) equals(znodes map[string]Znode) bool {
	return maps.EqualFunc(s.znodes, znodes, func(a, b Znode) bool {
		return a.Mzxid == b.Mzxid && a.Mtime.Equal(b.Mtime) && bytes.Equal(a.Data, b.Data)
	})
}

// members returns the values of the members, oldest first.
func (s *subtree) members() []string {
	members := slices.SortedFunc(maps.Keys(s.ages), func(a, b string) int {
		return cmp.Or(cmp.Compare(s.ages[a], s.ages[b]), cmp.Compare(a, b))
	})
	for i, name := range members {
		members[i] = string(s.znodes[name].Data)
	}
	return members
}
