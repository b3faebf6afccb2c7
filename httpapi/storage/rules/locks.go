package rules

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func lockRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/rules/:rule/locks", listLocks).Long(),
		edge.Get("/rules/:rule/neighbours", listNeighbours).Long(),
		edge.Get("/locks/:rse", listLocksAtRSE).Long(),
		edge.Get("/locks/:scope/*name", listLocksOfDataset).Long(),
		edge.Post("/locks/bulk_locks_for_dids", listLocksOfMany).Reading().Long(),
	}
}

// listLocks serves GET /rules/<id>/locks with the rule's locks on replicas. A rule that does not
// exist has none.
func listLocks(req *edge.Request) {
	id, err := ruleID(req)
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		r, found, err := rule.FindID(v, [idBytes]byte(id))
		if err != nil || !found {
			return err
		}
		names := rule.NewNames(v)
		for l, err := range rule.Locks(v, r) {
			if err != nil {
				return err
			}
			b, err := appendLocked(append(st.Open(), '{'), v, names, l)
			if err != nil {
				return err
			}
			b = rucio.AppendJSONString(append(b, `, "state": `...), l.State.String())
			b = rucio.AppendJSONString(append(b, `, "rule_id": `...), r.IDString())
			if err := st.Line(append(b, '}')); err != nil {
				return err
			}
		}
		return nil
	})
}

// neighbour is a rule that locks some of the same files as another rule, with the number of those files at one RSE.
type neighbour struct {
	Rule  string `json:"rule_id"`
	RSE   string `json:"rse"`
	Files uint64 `json:"files"`
}

// listNeighbours serves GET /rules/<id>/neighbours with the rules that lock any of the rule's files, by RSE.
func listNeighbours(req *edge.Request) {
	id, err := ruleID(req)
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadJSON(func(v state.View) (any, error) {
		answer := []neighbour{}
		r, found, err := rule.FindID(v, [idBytes]byte(id))
		if err != nil || !found {
			return answer, err
		}
		all, files, err := rule.Neighbours(v, r)
		if err != nil {
			return nil, err
		}
		for _, n := range all {
			other, found, err := rule.Load(v, n.Rule)
			if err != nil {
				return nil, err
			}
			if !found { // the other rule has just been removed
				continue
			}
			element, err := rse.SharedByID(v, n.RSE)
			if err != nil {
				return nil, err
			}
			answer = append(answer, neighbour{other.IDString(), element.Name, files[n]})
		}
		return answer, nil
	})
}

// appendLocked appends the JSON fields that identify the replica that a rule's lock is on: its scope, name and
// RSE.
func appendLocked(b []byte, v state.View, names *rule.Names, l rule.Lock) ([]byte, error) {
	scope, err := names.Scope(l.File.Scope)
	if err != nil {
		return b, err
	}
	element, err := rse.SharedByID(v, l.RSE)
	if err != nil {
		return b, err
	}
	return appendRSE(rucio.AppendDIDName(b, "", scope, l.File.Name), element), nil
}

func appendRSE(b []byte, element *rse.RSE) []byte {
	b = rucio.AppendJSONString(append(b, `, "rse_id": `...), element.UUIDString())
	return rucio.AppendJSONString(append(b, `, "rse": `...), element.Name)
}

// requireDatasetType reports whether a request has did_type=dataset. If not, it responds with an error, because
// only dataset locks are listed by name or RSE.
func requireDatasetType(req *edge.Request) bool {
	if req.Query("did_type") == "dataset" {
		return true
	}
	req.Fail(command.Errorf(command.CodeInvalidValue, "Wrong did_type specified: only locks of did_type=dataset are listed"))
	return false
}

// listLocksAtRSE serves GET /locks/<rse>?did_type=dataset.
func listLocksAtRSE(req *edge.Request) {
	if !requireDatasetType(req) {
		return
	}
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		element, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return err
		}
		return writeDatasetLocks(v, st, rule.NewNames(v), rule.DatasetLocksAt(v, element.ID), element.ID)
	})
}

// listLocksOfDataset serves GET /locks/<scope>/<name>?did_type=dataset. An unknown dataset has none.
func listLocksOfDataset(req *edge.Request) {
	if !requireDatasetType(req) {
		return
	}
	scope, name := req.DID()
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		ref, _, err := did.Find(v, scope, name)
		if command.CodeOf(err) == command.CodeDIDNotFound {
			return nil
		}
		if err != nil {
			return err
		}
		return writeDatasetLocks(v, st, rule.NewNames(v), rule.DatasetLocksOf(v, ref), 0)
	})
}

// listLocksOfMany serves POST /locks/bulk_locks_for_dids. A container stands for its datasets, and
// unknown names are skipped.
func listLocksOfMany(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	body, ok := req.DecodeFields()
	if !ok {
		return
	}
	if !body.Has("dids") {
		req.Fail(command.Errorf(command.CodeMissingKey, `Can not find the list of DIDs in the data. Use "dids" keyword.`))
		return
	}
	dids, err := readTypedDIDs(body, req.Limits().Items)
	if err != nil {
		req.Fail(err)
		return
	}
	req.PageByItem()
	req.StreamLines(func(v state.View, st *edge.Stream) error {
		names, seen := rule.NewNames(v), map[kv.Ref]bool{}
		for i := range dids {
			if err := writeLocksUnder(v, st, names, &dids[i], seen); err != nil {
				return err
			}
		}
		return nil
	})
}

// typedDID is a DID with the type that the client gave for it, or 0 if it gave none.
type typedDID struct {
	did.FullName
	kind command.DIDType
}

// readTypedDIDs reads a list of DIDs, each with an optional type "dataset" or "container".
func readTypedDIDs(body *rucio.Fields, limit int) ([]typedDID, error) {
	items, err := rucio.DecodeItems[rucio.Object](body.Raw("dids"), "dids", limit)
	if err != nil {
		return nil, err
	}
	dids := make([]typedDID, len(items))
	for i, object := range items {
		item, one := body.Open(object), &dids[i]
		if one.Scope, one.Name, err = item.DID(); err != nil {
			return nil, err
		}
		switch kind := item.Raw("type"); {
		case !item.Has("type"):
		case string(kind) == `"dataset"`:
			one.kind = command.TypeDataset
		case string(kind) == `"container"`:
			one.kind = command.TypeContainer
		default:
			return nil, command.Errorf(command.CodeInvalidValue,
				"%s:%s: unknown DID type %s: it must be \"dataset\" or \"container\"", one.Scope, one.Name, rucio.Abridge(kind))
		}
	}
	return dids, nil
}

// writeLocksUnder writes the locks on the datasets below a DID, skipping those in seen. It writes nothing if
// the DID has another type than the client gave.
func writeLocksUnder(v state.View, st *edge.Stream, names *rule.Names, named *typedDID, seen map[kv.Ref]bool) error {
	ref, d, err := did.Find(v, named.Scope, named.Name)
	switch {
	case command.CodeOf(err) == command.CodeDIDNotFound:
		return nil
	case err != nil:
		return err
	case named.kind != 0 && named.kind != d.Type:
		return nil
	case d.Type == command.TypeFile:
		return command.Errorf(command.CodeInvalidValue, "Can only get locks for datasets and containers.")
	}
	for dataset, err := range did.Datasets(v, ref, d.Type) {
		if err != nil {
			return err
		}
		if seen[dataset] {
			continue
		}
		seen[dataset] = true
		if err := writeDatasetLocks(v, st, names, rule.DatasetLocksOf(v, dataset), 0); err != nil {
			return err
		}
	}
	return nil
}

// writeDatasetLocks writes one line per dataset lock and RSE. If only is not 0, it writes the lines of that RSE alone.
func writeDatasetLocks(v state.View, st *edge.Stream, names *rule.Names, locks iter.Seq2[rule.DatasetLock, error], only uint32) error {
	for l, err := range locks {
		if err != nil {
			return err
		}
		shown, err := names.Lock(&l)
		if err != nil {
			return err
		}
		for _, id := range l.RSEs {
			if only != 0 && id != only {
				continue
			}
			element, err := rse.SharedByID(v, id)
			if err != nil {
				return err
			}
			if err := st.Line(appendDatasetLock(st.Open(), shown, element)); err != nil {
				return err
			}
		}
	}
	return nil
}

func appendDatasetLock(b []byte, l *rule.ListedLock, element *rse.RSE) []byte {
	b = appendRSE(rucio.AppendDIDName(append(b, '{'), "", l.Scope, l.Name), element)
	b = rucio.AppendJSONString(append(b, `, "rule_id": `...), l.Rule.IDString())
	b = rucio.AppendJSONString(append(b, `, "account": `...), l.Account)
	b = rucio.AppendJSONString(append(b, `, "state": `...), l.Rule.LockState().String())
	length, known := l.Dataset.KnownLength()
	b = appendKnown(append(b, `, "length": `...), length, known)
	size, known := l.Dataset.KnownSize()
	b = appendKnown(append(b, `, "bytes": `...), size, known)
	return append(rucio.AppendJSONTime(append(b, `, "accessed_at": `...), l.Dataset.LastAccess()), '}')
}
