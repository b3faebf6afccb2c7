// Package exchange brings in documents that another catalogue has exported: RSEs, distances and accounts.
//
// It owns no records. The packages of the entities decide what may change.
package exchange

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Import executes command.Import: it adds and changes what a document names. A refusal names as many mistakes as
// can be found; the state machine then undoes what was written.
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
	if mistakes.Any() { // distances to these RSEs would be mistakes too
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
	t := &trial{View: v, written: map[string][]byte{}}
	revision, time, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	if _, err := Import(t, kv.Stamp{Revision: revision + 1, Time: time + 1, Issuer: issuer}, c); err != nil {
		return nil, err
	}
	for _, i := range c.Identities { // the change feed says nothing of logins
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

// trial is a changes.Tx for Try. Reads see earlier writes, but scans do not: an import scans only what it
// counts.
type trial struct {
	kv.View
	written map[string][]byte // nil for a key that was deleted
	changes []changes.Change
}

func (t *trial) Get(key []byte) ([]byte, bool, error) {
	if value, found := t.written[string(key)]; found {
		return value, value != nil, nil
	}
	return t.View.Get(key)
}

func (t *trial) Put(key, value []byte) { t.written[string(key)] = append([]byte{}, value...) }

func (t *trial) Delete(key []byte) { t.written[string(key)] = nil }

func (t *trial) Note(at kv.Stamp, c changes.Change) uint64 {
	if c.Kind.String() != "" { // the others only tell rules what to look at
		t.changes = append(t.changes, c)
	}
	return at.Revision + uint64(len(t.changes))
}

func (t *trial) Followed() []changes.Followed { return nil }

func (t *trial) Made() []kv.Ref { return nil }

func (t *trial) Edits() []changes.Edit { return nil }
