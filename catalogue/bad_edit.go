package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

type badEdits struct {
	added map[did.BadKey]struct{}
	list  []badEdit
}

// badEdit is a pending change to the declarations that a replica is bad. It either adds a declaration, or moves all of
// the replica's declarations from one state to another.
type badEdit struct {
	key      did.BadKey
	rse      *rse.RSE
	declared did.BadReplica
	// renews is set if the edit updates an existing declaration that the replica is bad, instead of adding one.
	// That declaration keeps its creation time and size.
	renews   bool
	from, to command.BadState
}

func (e *badEdits) addDeclaration(rse *rse.RSE, k did.BadKey, r did.BadReplica) {
	if _, found := e.added[k]; found {
		return
	}
	if e.added == nil {
		e.added = map[did.BadKey]struct{}{}
	}
	e.added[k] = struct{}{}
	e.list = append(e.list, badEdit{key: k, rse: rse, declared: r})
}

func (e *badEdits) renewDeclaration(rse *rse.RSE, k did.BadKey, r did.BadReplica) {
	e.list = append(e.list, badEdit{key: k, rse: rse, declared: r, renews: true})
}

func (e *badEdits) move(rse *rse.RSE, ref kv.Ref, from, to command.BadState) {
	e.list = append(e.list, badEdit{key: did.BadKey{RSE: rse.ID, Ref: ref}, rse: rse, from: from, to: to})
}

// write stores the collected changes to bad-replica declarations, in order. It returns an error only if the store
// fails.
func (e *badEdits) write(tx changes.Tx, at kv.Stamp) error {
	// looked caches whether the RSE of the previous edit has any bad-replica declaration in a given state. Most
	// RSEs have none, so one lookup covers many replicas.
	var looked struct {
		rse   uint32
		state command.BadState
		any   bool
	}
	for i := range e.list {
		edit := &e.list[i]
		if edit.renews {
			if err := renewBad(tx, at, edit); err != nil {
				return err
			}
			continue
		}
		if edit.from == 0 {
			did.PutBadReplica(tx, edit.key, &edit.declared)
			added := changes.BadChange(changes.BadAdded, edit.key.Ref, edit.rse.Name, 0, edit.declared.State)
			added.Value = kv.JSONText(edit.declared.Reason)
			tx.Note(at, added)
			looked.state = 0
			continue
		}
		if looked.rse != edit.key.RSE || looked.state != edit.from {
			found, err := kv.HasPrefix(tx, did.BadStatePrefix(byte(edit.from), edit.key.RSE))
			if err != nil {
				return err
			}
			looked.rse, looked.state, looked.any = edit.key.RSE, edit.from, found
		}
		if !looked.any {
			continue
		}
		if err := moveBad(tx, at, edit); err != nil {
			return err
		}
	}
	return nil
}

// MoveBad moves a replica's bad-replica declarations (reports that it is lost or damaged) from one state to
// another.
func MoveBad(tx changes.Tx, at kv.Stamp, element *rse.RSE, ref kv.Ref, from, to command.BadState) error {
	return moveBad(tx, at, &badEdit{key: did.BadKey{RSE: element.ID, Ref: ref}, rse: element, from: from, to: to})
}

func moveBad(tx changes.Tx, at kv.Stamp, edit *badEdit) error {
	from := edit.from
	keys, err := did.DeclarationKeys(tx, from, edit.key.RSE, edit.key.Ref)
	if err != nil {
		return err
	}
	for _, k := range keys {
		r, err := did.MustLoadBadReplica(tx, k)
		if err != nil {
			return err
		}
		tx.Delete(did.BadStateKey(byte(from), k.RSE, k.Ref, k.Revision))
		if from == command.BadStateTemporarilyUnavailable && r.Expires != 0 {
			tx.Delete(did.ExpiryKey(r.Expires, k.RSE, k.Ref))
		}
		r.State, r.Updated = edit.to, at.Time
		did.PutBadReplica(tx, k, &r)
		tx.Note(at, changes.BadChange(changes.BadChanged, k.Ref, edit.rse.Name, from, edit.to))
	}
	return nil
}

func renewBad(tx changes.Tx, at kv.Stamp, edit *badEdit) error {
	k, declared := edit.key, edit.declared
	old, err := did.MustLoadBadReplica(tx, k)
	if err != nil {
		return err
	}
	if old.Expires != 0 {
		tx.Delete(did.ExpiryKey(old.Expires, k.RSE, k.Ref))
	}
	declared.Bytes, declared.Created, declared.Updated = old.Bytes, old.Created, at.Time
	did.PutBadReplica(tx, k, &declared)
	changed := changes.BadChange(changes.BadChanged, k.Ref, edit.rse.Name, old.State, declared.State)
	changed.Value = kv.JSONText(declared.Reason)
	tx.Note(at, changed)
	return nil
}
