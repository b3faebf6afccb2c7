package migration

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// Table says what became of the records of one table of the source. Records is the sum of Copied and of the counts in LeftOut.
type Table struct {
	// Table is the name in Rucio's database, whatever the source is.
	Table   string `json:"table"`
	Records int64  `json:"records"`
	Copied  int64  `json:"copied"`
	// Estimated is set for a large table that is not copied: its size is the database's estimate.
	Estimated bool   `json:"estimated,omitempty"`
	LeftOut   []Note `json:"left_out,omitempty"`
}

// Note says the same about some items.
type Note struct {
	// Kind is "" within a Table.
	Kind   string `json:"kind,omitempty"`
	Reason string `json:"reason"`
	Count  int64  `json:"count"`
	// Items has the first 1000 names. It is empty if the items were only counted.
	Items []string `json:"items,omitempty"`
}

// namedItems is the maximum number of items that a note names.
const namedItems = 1000

// tables are the tables of the kinds of items.
var tables = map[string]string{
	kindAccount: "accounts", "account attribute": "account_attr_map", "identity": "account_map", "scope": "scopes",
	kindRSE: "rses", kindRSEAttribute: "rse_attr_map", kindProtocol: "rse_protocols", "RSE limit": "rse_limits", "distance": "distances",
	"account limit": "account_limits", "global account limit": "account_glob_limits", kindOption: "configs",
	kindTransferLimit: "transfer_limits", kindQuarantined: "quarantined_replicas", kindFile: "dids", kindCollection: "dids",
	kindOwnMetadata: "did_meta", kindReplica: "replicas", kindAttachment: "contents", "subscription": "subscriptions",
	kindDeclaration: "bad_replicas", kindRule: "rules",
}

// Reasons for which items of any kind are left out.
const (
	whyMissing = "missing at the target"
	whyRefused = "refused by the target"
	whyDeleted = "deleted at the source during the run"
)

func addNote(notes []Note, kind, reason string, n int64, item string) []Note {
	i := slices.IndexFunc(notes, func(one Note) bool { return one.Kind == kind && one.Reason == reason })
	if i < 0 {
		i, notes = len(notes), append(notes, Note{Kind: kind, Reason: reason})
	}
	notes[i].Count += n
	if item != "" && len(notes[i].Items) < namedItems {
		notes[i].Items = append(notes[i].Items, item)
	}
	return notes
}

// table returns the entry of a table. The caller holds the lock.
func (t *tally) table(name string) *Table {
	i := slices.IndexFunc(t.report.Tables, func(one Table) bool { return one.Table == name })
	if i < 0 {
		i, t.report.Tables = len(t.report.Tables), append(t.report.Tables, Table{Table: name})
	}
	return &t.report.Tables[i]
}

// enter counts records that were read, and records that are left out. The caller holds the lock.
func (t *tally) enter(kind string, read, left int64, item, reason string) {
	name, found := tables[kind]
	if !found {
		return
	}
	table := t.table(name)
	table.Records += read
	table.Copied += read - left
	if left != 0 {
		table.LeftOut = addNote(table.LeftOut, "", reason, left, item)
	}
}

func (t *tally) book(kind string, read, left int64, item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.enter(kind, read, left, item, reason)
}

// leaveOut notes that an item which is counted as compared is not copied.
func (t *tally) leaveOut(kind, item, reason string) { t.book(kind, 0, 1, item, reason) }

// skip counts a record that is neither compared nor copied.
func (t *tally) skip(kind, item, reason string) { t.book(kind, 1, 1, item, reason) }

// carry counts a record that arrives as a part of another one.
func (t *tally) carry(kind string) { t.book(kind, 1, 0, "", "") }

// refuseNew reports an item that the target lacks and does not take.
func (t *tally) refuseNew(kind, item string, err error) {
	t.refuse(kind, item, err)
	t.leaveOut(kind, item, whyRefused)
}

// alter notes an item that is at the target, but not exactly as at the source, and that no run can make equal.
func (t *tally) alter(kind, item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.report.Changed = addNote(t.report.Changed, kind, reason, 1, item)
}

// alterOnce is alter for a note that several steps may make about the same item. It keeps the names in memory.
func (t *tally) alterOnce(kind, item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := [3]string{kind, item, reason}
	if t.altered[key] {
		return
	}
	if t.altered == nil {
		t.altered = map[[3]string]bool{}
	}
	t.altered[key] = true
	t.report.Changed = addNote(t.report.Changed, kind, reason, 1, item)
}

// idle notes a setting that has an effect in Rucio, and none at the target.
func (t *tally) idle(kind, item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.report.WithoutEffect = addNote(t.report.WithoutEffect, kind, reason, 1, item)
}

// cannotRead notes records that cannot even be counted.
func (t *tally) cannotRead(what string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.report.NotReadable, what) {
		t.report.NotReadable = append(t.report.NotReadable, what)
	}
}

// counted holds a database's record counts for one of its tables.
type counted struct {
	Table     string `json:"table"`
	Records   int64  `json:"records"`
	Estimated bool   `json:"estimated"`
	// Hidden counts the rows that no read returns, by reason.
	Hidden map[string]int64 `json:"hidden"`
	// Error says why the table could not be counted.
	Error string `json:"error"`
}

// balance holds what the run has read against the database's own counts, which share no filter with the reads.
func (r *run) balance(ctx context.Context) error {
	if !r.origin.database {
		return nil
	}
	for c, err := range client.Lines[counted](ctx, r.source, []string{"tables"}, url.Values{"scope": r.cfg.Scopes}, nil) {
		switch {
		case err != nil:
			return sourceError(err)
		case c.Error != "":
			r.cannotRead("the size of the table " + c.Table + ": " + c.Error)
		case c.Records > 0:
			r.balanceTable(&c)
		}
	}
	return nil
}

func (r *run) balanceTable(c *counted) {
	r.mu.Lock()
	defer r.mu.Unlock()
	table := r.table(c.Table)
	for _, reason := range slices.Sorted(maps.Keys(c.Hidden)) {
		table.LeftOut = addNote(table.LeftOut, "", reason, c.Hidden[reason], "")
		table.Records += c.Hidden[reason]
	}
	table.Estimated = c.Estimated
	if unread := c.Records - table.Records; unread > 0 { // if it is negative, rows were deleted after they were read
		reason := "not read by this run; if the source was written to meanwhile, the next run reads them"
		if c.Table == tables[kindOwnMetadata] && r.cfg.FixedMetadata {
			reason = "only fixed metadata of files were asked for"
		}
		table.LeftOut, table.Records = addNote(table.LeftOut, "", reason, unread, ""), c.Records
	}
}

// sortNotes gives notes an order that does not depend on which batch was first.
func sortNotes(notes []Note) {
	slices.SortFunc(notes, func(a, b Note) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Reason, b.Reason)) })
	for _, one := range notes {
		slices.Sort(one.Items)
	}
}

func nameOf(did client.DIDName) string { return did.Scope + ":" + did.Name }
