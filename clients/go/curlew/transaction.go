// SPDX-License-Identifier: Apache-2.0

package curlew

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
)

// Op is one operation of a transaction.
type Op struct {
	// Op is one of these:
	//
	//	put     sets the value, or creates the znode and its missing parents
	//	create  creates the znode and its missing parents
	//	set     sets the value of a znode that exists
	//	delete  deletes a znode without children
	//	check   changes nothing, but the znode must exist
	//	get     reads the znode; a transaction has either only reads or only writes
	Op   string
	Path string
	// Data is the value for put, create and set.
	Data []byte
	// If takes [IfMzxid], for put, set, delete and check. Without it, any Mzxid will do.
	//
	// A check with IfMzxid(0) demands that the znode is absent. It does so by creating and deleting
	// the znode within the transaction, so it needs the right to write, and makes missing parents.
	If Option
}

// opRules says which fields of an Op each operation takes.
var opRules = map[string]struct{ data, mzxid bool }{
	"put": {true, true}, "create": {true, false}, "set": {true, true},
	"delete": {false, true}, "check": {false, true}, "get": {false, false},
}

// Transaction applies all operations, or none. It returns one Znode for each of them. That is the
// zero Znode for delete, for check, and for the get of an absent znode.
func (w *writer) Transaction(ctx context.Context, ops ...Op) ([]Znode, error) {
	if len(ops) == 0 {
		return nil, badArguments("a transaction needs at least one operation")
	}
	var encoded []map[string]any
	for _, op := range ops {
		for _, step := range op.steps() {
			members, err := step.encode()
			if err != nil {
				return nil, err
			}
			encoded = append(encoded, members)
		}
	}
	body, _ := json.Marshal(map[string]any{"ops": encoded}) // texts and numbers cannot fail
	r := &request{method: "POST", target: "/v1/multi", body: body, header: map[string]string{}}
	var znodes []Znode
	r.decode = func(body []byte) (err error) {
		znodes, err = decodeResults(body, ops)
		return err
	}
	if _, err := w.write(ctx, r); err != nil {
		return nil, err
	}
	return znodes, nil
}

// steps returns what the node executes for op. Its check cannot succeed for an absent znode.
func (op Op) steps() []Op {
	if op.Op == "check" && op.If == IfMzxid(0) && op.Path != "/" && len(op.Data) == 0 {
		return []Op{{Op: "put", Path: op.Path, If: op.If}, {Op: "delete", Path: op.Path}}
	}
	return []Op{op}
}

func (op Op) encode() (map[string]any, error) {
	if _, err := encodePath(op.Path); err != nil {
		return nil, err
	}
	takes, known := opRules[op.Op]
	switch {
	case !known:
		return nil, badArguments("Op must be put, create, set, delete, check or get, not %q", op.Op)
	case len(op.Data) > 0 && !takes.data:
		return nil, badArguments("the operation %s takes no Data", op.Op)
	case op.If != Option{} && !takes.mzxid:
		return nil, badArguments("the operation %s takes no If", op.Op)
	case op.If != Option{} && (op.If != IfMzxid(op.If.mzxid) || op.If.mzxid < 0):
		return nil, badArguments("If takes only IfMzxid, with the Mzxid of a znode or 0")
	}
	members := map[string]any{"op": op.Op, "path": op.Path}
	if takes.data {
		members["data"], members["encoding"] = base64.StdEncoding.EncodeToString(op.Data), "base64"
	}
	if takes.data && op.Op != "set" {
		members["parents"] = true
	}
	if op.If != (Option{}) {
		members["mzxid"] = op.If.mzxid
	}
	return members, nil
}

// decodeResults reads no more results than there are operations, because each takes memory.
func decodeResults(body []byte, ops []Op) ([]Znode, error) {
	var reply struct{ Results json.RawMessage }
	if json.Unmarshal(body, &reply) != nil {
		return nil, errForeign
	}
	results := json.NewDecoder(bytes.NewReader(reply.Results))
	if first, _ := results.Token(); first != json.Delim('[') {
		return nil, errForeign
	}
	znodes := make([]Znode, len(ops))
	for i, op := range ops {
		var result record
		var err error
		for range op.steps() {
			err = cmp.Or(err, results.Decode(&result))
		}
		if err == nil && opRules[op.Op].data {
			znodes[i], err = result.znode(op.Data)
		} else if err == nil && op.Op == "get" && result.Stat != nil {
			znodes[i], err = result.znode(nil)
		}
		if err != nil {
			return nil, err
		}
	}
	return znodes, nil
}
