// Package exchange imports documents that another catalogue has exported: RSEs, distances and accounts.
//
// It has no records of its own. The package of each entity decides what may change.
package exchange

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Import executes command.Import: it adds and updates the items in a document. A refusal lists as many mistakes
// as it can find, and the state machine then rolls the command back.
func Import(tx changes.Tx, at kv.Stamp, c *command.Import) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionOperate, "import data"); err != nil {
		return nil, err
	}
	mistakes := &command.Mistakes{}
	for _, r := range c.Rses {
		if err := rse.Import(tx, at, r, mistakes); err != nil {
			return nil, err
		}
	}
	if mistakes.Any() { // stop before importing distances between RSEs: each one to a refused RSE would fail too
		return nil, mistakes.Err()
	}
	for _, d := range c.Distances {
		if err := mistakes.Add(rse.ImportDistance(tx, at, d), "distances", d.Source, d.Destination); err != nil {
			return nil, err
		}
	}
	for _, a := range c.Accounts {
		if err := mistakes.Add(account.Import(tx, at, a), "accounts", a.Name); err != nil {
			return nil, err
		}
	}
	if err := account.CheckImportedLogins(tx, c.Identities, mistakes); err != nil {
		return nil, err
	}
	for _, i := range c.Identities {
		if err := mistakes.Add(account.ImportIdentity(tx, at, i), "accounts", i.Account, i.Identity); err != nil {
			return nil, err
		}
	}
	return nil, mistakes.Err()
}

// Try returns what an import would change, or why it would be refused. It changes nothing.
func Try(v kv.View, issuer string, c *command.Import) ([]changes.Change, error) {
	t := &dryRunTx{View: v, written: map[string][]byte{}}
	revision, time, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	if _, err := Import(t, kv.Stamp{Revision: revision + 1, Time: time + 1, Issuer: issuer}, c); err != nil {
		return nil, err
	}
	// List the identities that the import would add to accounts. Import emits no change events for them, so they
	// would be missing from the dry run's result.
	for _, i := range c.Identities {
		kind, err := account.ParseIdentityType(i.Type)
		if err != nil {
			return nil, err
		}
		if granted, err := account.IdentityHasAccount(v, kind, i.Identity, i.Account); err != nil {
			return nil, err
		} else if !granted {
			t.Note(kv.Stamp{}, changes.Change{
				Kind: changes.AccountChanged, Ref: kv.Ref{Name: i.Account}, Type: "identity", Key: kind.String(), Value: kv.JSONText(i.Identity),
			})
		}
	}
	return t.changes, nil
}

// dryRunTx is the transaction of an import's dry run, and keeps writes in memory. Get sees earlier writes, but
// Scan does not. That is enough, because an import scans only to count records.
type dryRunTx struct {
	kv.View
	written map[string][]byte // nil for a key that was deleted
	changes []changes.Change
}

func (t *dryRunTx) Get(key []byte) ([]byte, bool, error) {
	if value, found := t.written[string(key)]; found {
		return value, value != nil, nil
	}
	return t.View.Get(key)
}

func (t *dryRunTx) Put(key, value []byte) { t.written[string(key)] = append([]byte{}, value...) }

func (t *dryRunTx) Delete(key []byte) { t.written[string(key)] = nil }

func (t *dryRunTx) Note(at kv.Stamp, c changes.Change) uint64 {
	// Report only events that the change feed would show. Kinds of events without a name are internal: they only
	// trigger the evaluation of rules.
	if c.Kind.String() != "" {
		t.changes = append(t.changes, c)
	}
	return at.Revision + uint64(len(t.changes))
}

func (t *dryRunTx) NoteKey(at kv.Stamp, ref kv.Ref, key, value string) uint64 {
	return t.Note(at, changes.KeyChange(ref, key, value))
}

func (t *dryRunTx) Followed() []changes.Followed { return nil }

func (t *dryRunTx) Made() []kv.Ref { return nil }

func (t *dryRunTx) Edits() []changes.Edit { return nil }
