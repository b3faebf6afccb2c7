package migration

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// Table reports how many records of one table of the migration's source were copied or left out. Records is the
// sum of Copied and of the counts in LeftOut.
type Table struct {
	// Table is the table's name in Rucio's database, also if the source is not a database.
	Table   string `json:"table"`
	Records int64  `json:"records"`
	Copied  int64  `json:"copied"`
	// Estimated is set for a large table that is not copied: its size is the database's estimate.
	Estimated bool   `json:"estimated,omitempty"`
	LeftOut   []Note `json:"left_out,omitempty"`
}

// Note is an entry of the migration report. It groups the items that, for one reason, were not copied, were
// changed when copied, or have no effect at the target.
type Note struct {
	// Kind is the kind of the items, such as rule. It is "" if the note is listed under a database table
	// (Table.LeftOut), because the table implies the kind.
	Kind   string `json:"kind,omitempty"`
	Reason string `json:"reason"`
	Count  int64  `json:"count"`
	// Items has the first 1000 names. It is empty if the items were only counted.
	Items []string `json:"items,omitempty"`
}

// maxNamedItems is the maximum number of item names that one entry of the migration report lists.
const maxNamedItems = 1000

// tableOfKind maps each kind of item to its table in Rucio's database.
var tableOfKind = map[string]string{
	kindAccount: "accounts", "account attribute": "account_attr_map", "identity": "account_map", "scope": "scopes",
	kindRSE: "rses", kindRSEAttribute: "rse_attr_map", kindProtocol: "rse_protocols", "RSE limit": "rse_limits", "distance": "distances",
	"account limit": "account_limits", "global account limit": "account_glob_limits", kindOption: "configs",
	kindTransferLimit: "transfer_limits", kindQuarantined: "quarantined_replicas", kindFile: "dids", kindCollection: "dids",
	kindOwnMetadata: "did_meta", kindReplica: "replicas", kindAttachment: "contents", "subscription": "subscriptions",
	kindDeclaration: "bad_replicas", kindRule: "rules",
}

// Reasons that the migration report gives for an item that was not copied. They apply to all kinds of items.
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
	if item != "" && len(notes[i].Items) < maxNamedItems {
		notes[i].Items = append(notes[i].Items, item)
	}
	return notes
}

// tableEntry returns the report's entry for a table, and adds it if needed. The caller holds t.mu.
func (t *tally) tableEntry(name string) *Table {
	i := slices.IndexFunc(t.report.Tables, func(one Table) bool { return one.Table == name })
	if i < 0 {
		i, t.report.Tables = len(t.report.Tables), append(t.report.Tables, Table{Table: name})
	}
	return &t.report.Tables[i]
}

// countRecordsLocked updates the report's totals for the table that holds a kind of item. read is the number of
// records read from the source, and left the number that are not copied, for the given reason. The caller holds
// t.mu.
func (t *tally) countRecordsLocked(kind string, read, left int64, item, reason string) {
	name, found := tableOfKind[kind]
	if !found {
		return
	}
	table := t.tableEntry(name)
	table.Records += read
	table.Copied += read - left
	if left != 0 {
		table.LeftOut = addNote(table.LeftOut, "", reason, left, item)
	}
}

func (t *tally) countRecords(kind string, read, left int64, item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.countRecordsLocked(kind, read, left, item, reason)
}

// leaveOut records in the migration report that an item is not copied. It does not add to the number of records
// read, so the caller must already have counted the item (countCompared).
func (t *tally) leaveOut(kind, item, reason string) { t.countRecords(kind, 0, 1, item, reason) }

// countSkipped counts a record that is neither compared nor copied.
func (t *tally) countSkipped(kind, item, reason string) { t.countRecords(kind, 1, 1, item, reason) }

// countCopied counts a source record as read and copied in the migration report. It is for records that are not
// compared with the target on their own, such as one that is copied as part of another.
func (t *tally) countCopied(kind string) { t.countRecords(kind, 1, 0, "", "") }

// reportRefusedAdd reports that the target refused to add an item, and counts the item as left out.
func (t *tally) reportRefusedAdd(kind, item string, err error) {
	t.reportRefusal(kind, item, err)
	t.leaveOut(kind, item, whyRefused)
}

// noteInexact records in the migration report that an item differs between source and target in a way that
// repeating the migration cannot correct.
func (t *tally) noteInexact(kind, item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.report.Changed = addNote(t.report.Changed, kind, reason, 1, item)
}

// noteInexactOnce records in the migration report that an item cannot be copied exactly, unless the same note was
// already recorded. To detect repeats, it keeps every note in memory.
func (t *tally) noteInexactOnce(kind, item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := [3]string{kind, item, reason}
	if t.notedOnce[key] {
		return
	}
	if t.notedOnce == nil {
		t.notedOnce = map[[3]string]bool{}
	}
	t.notedOnce[key] = true
	t.report.Changed = addNote(t.report.Changed, kind, reason, 1, item)
}

// noteNoEffect records a setting that has an effect in Rucio, but none at the target.
func (t *tally) noteNoEffect(kind, item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.report.WithoutEffect = addNote(t.report.WithoutEffect, kind, reason, 1, item)
}

// noteUnreadable records in the migration report a kind of data that a server's API does not expose, so that the
// migration can neither copy nor count it.
func (t *tally) noteUnreadable(what string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.report.NotReadable, what) {
		t.report.NotReadable = append(t.report.NotReadable, what)
	}
}

// tableCount holds a database's record counts for one of its tables.
type tableCount struct {
	Table     string `json:"table"`
	Records   int64  `json:"records"`
	Estimated bool   `json:"estimated"`
	// Hidden counts the table's rows that the migration's queries filter out, by the reason for excluding them.
	Hidden map[string]int64 `json:"hidden"`
	// Error says why the table could not be counted.
	Error string `json:"error"`
}

// reconcileCounts compares the numbers of records that the run has read with a database source's own row
// counts. These counts share no filter with the reads, so they reveal rows that the run has missed.
func (r *run) reconcileCounts(ctx context.Context) error {
	if !r.origin.database {
		return nil
	}
	for c, err := range client.Lines[tableCount](ctx, r.source, []string{"tables"}, url.Values{"scope": r.cfg.Scopes}, nil) {
		switch {
		case err != nil:
			return sourceError(err)
		case c.Error != "":
			r.noteUnreadable("the size of the table " + c.Table + ": " + c.Error)
		case c.Records > 0:
			r.reconcileTable(&c)
		}
	}
	return nil
}

func (r *run) reconcileTable(c *tableCount) {
	r.mu.Lock()
	defer r.mu.Unlock()
	table := r.tableEntry(c.Table)
	for _, reason := range slices.Sorted(maps.Keys(c.Hidden)) {
		table.LeftOut = addNote(table.LeftOut, "", reason, c.Hidden[reason], "")
		table.Records += c.Hidden[reason]
	}
	table.Estimated = c.Estimated
	if unread := c.Records - table.Records; unread > 0 { // if negative, the source's rows were deleted after the migration read them
		reason := "not read by this run; if the source was written to meanwhile, the next run reads them"
		if c.Table == tableOfKind[kindOwnMetadata] && r.cfg.FixedMetadata {
			reason = "only fixed metadata of files were asked for"
		}
		table.LeftOut, table.Records = addNote(table.LeftOut, "", reason, unread, ""), c.Records
	}
}

// sortNotes sorts notes and their items, so that the report does not depend on the order of batches.
func sortNotes(notes []Note) {
	slices.SortFunc(notes, func(a, b Note) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Reason, b.Reason)) })
	for _, one := range notes {
		slices.Sort(one.Items)
	}
}

func nameOf(did client.DIDName) string { return did.Scope + ":" + did.Name }
