package confine

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	// idBytes is the length of the number of a scope or RSE in a key.
	idBytes = 4
	// afterID is the offset in a key after the table's byte and the first such number.
	afterID = 1 + idBytes
	// numberBytes is the length of the number of a rule or trash entry.
	numberBytes = 8
)

// policy says what a confined account gets from a table. A Get never hides a DID, and a Scan never hides a child: both
// fail instead, so that no program takes a hidden file for a missing one.
type policy byte

const (
	refused   policy = iota // the default, also of every future table
	common                  // not ordered by scope; only the list of routes limits what is shown of it
	candidate               // an index whose rows of other scopes only let readers Get records
	inScope                 // keys begin with a scope, which a read must stay in
	downward                // like inScope; fails at a child of another scope
	upward                  // like inScope; omits the parents of other scopes
	listed                  // scans omit the rows of other scopes
)

// policies has the policy of each table. It is never modified.
var policies = func() (p [256]policy) {
	for kind, tables := range [...][]byte{
		common: {
			kv.SystemKey("")[0], kv.TableAccount, kv.TableAccountID, kv.TableAccountAttr, kv.TableRSE, kv.TableRSEName, kv.TableRSEUUID,
			kv.TableRSECounter, kv.TableRSEDistance, kv.TableRSELimit, kv.TableAccountUsage, kv.TableLocalLimit, kv.TableGlobalLimit, kv.TableClaims,
			kv.TableAPIKey,
		},
		candidate: {kv.TableMetadataIndex, kv.TableIndexQueue, kv.TableRSEFile, kv.TableRSERun},
		inScope: {
			kv.TableScopeID, kv.TableDID, kv.TableMetadata, kv.TableCollection, kv.TableDIDRule, kv.TableTrashName, kv.TableTrashDataset,
			kv.TableEnded, kv.TableTransfer,
		},
		downward: {kv.TableAttachment, kv.TableConstituent, kv.TableLostChild, kv.TableEndedChild},
		upward:   {kv.TableParent, kv.TableArchive},
		listed: {
			kv.TableScope, kv.TableAccountScope, kv.TableEnding, kv.TableBadReplica, kv.TableBadState, kv.TableRule, kv.TableRuleID,
			kv.TableRuleIndex, kv.TableRSERule, kv.TableDatasetLock, kv.TableTrash, kv.TableTrashAge, kv.TableTrashSearch, kv.TableTrashSnapshot,
		},
	} {
		for _, table := range tables {
			p[table] = policy(kind)
		}
	}
	return p
}()

// View is the catalogue as a confined account may read it. Only one goroutine may use it.
type View struct {
	Store kv.View
	*Access
	// Skipped is called for each row that a scan omits, so that the query's limits apply. It may be nil.
	Skipped func() error
	record  did.DID
}

// ReferenceCache returns the account's own cache.
func (v *View) ReferenceCache() *kv.ReferenceCache { return &v.cache }

// Get implements kv.View.
func (v *View) Get(key []byte) ([]byte, bool, error) {
	if !v.admits(key) || key[0] == kv.TableScope && !v.names[string(key[1:])] {
		return nil, false, kv.ErrConfined
	}
	value, found, err := v.Store.Get(key)
	if err != nil {
		return nil, false, err
	}
	if !found {
		return nil, false, nil
	}
	switch visible, shown, err := v.show(key, value); {
	case err != nil:
		return nil, false, err
	case shown:
		return visible, true, nil
	case key[0] == kv.TableRuleID, key[0] == kv.TableTrash: // clients name these by ids, so a refusal would confirm an id
		return nil, false, nil
	}
	return nil, false, kv.ErrConfined
}

// Scan implements kv.View.
func (v *View) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if !v.admits(low) {
		return kv.ErrConfined
	}
	if (low[0] == kv.TableRSEFile || low[0] == kv.TableRSERun) && !v.readsAt(low, afterID) { // a scan of a whole RSE
		return kv.ErrConfined
	}
	within := low[:1]
	if isByScope(low) {
		within = low[:afterID]
	}
	if !bytes.HasPrefix(high, within) && !bytes.Equal(high, kv.PrefixEnd(within)) {
		return kv.ErrConfined
	}
	return v.Store.Scan(low, high, func(key, value []byte) (bool, error) {
		value, shown, err := v.show(key, value)
		switch {
		case err != nil:
			return false, err
		case shown:
			return visit(key, value)
		case policies[key[0]] == downward:
			return false, kv.ErrConfined
		case v.Skipped != nil:
			err = v.Skipped()
		}
		return err == nil, err
	})
}

func isByScope(key []byte) bool { return policies[key[0]] >= inScope && policies[key[0]] <= upward }

// admits reports whether a read may begin at a key, whatever the store holds.
func (v *View) admits(key []byte) bool {
	switch {
	case len(key) == 0, policies[key[0]] == refused, isByScope(key) && !v.readsAt(key, 1):
		return false
	case policies[key[0]] == downward:
		// A forged cursor could begin among the children of another scope, and find their names by bisection.
		child := linkedRef(key)
		return len(child) <= idBytes || v.readsAt(child, 0)
	}
	return true
}

// linkedRef returns the second DID in the key of a link between two DIDs.
func linkedRef(key []byte) []byte {
	_, ref, _ := bytes.Cut(key[afterID:], []byte{0})
	return ref
}
