package migration

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// Change is the operation that makes an item at the target equal to that at the source.
type Change string

// The operations that make an item at the migration's target equal to that at the source.
const (
	Add    Change = "add"
	Update Change = "update"
	Remove Change = "remove"
)

// Difference is an item that differs between source and target.
type Difference struct {
	Kind   string `json:"kind"`
	Item   string `json:"item"`
	Change Change `json:"change"`
	// Detail says what differs, "" if the whole item does.
	Detail string `json:"detail,omitempty"`
}

// String returns the difference as a line for people.
func (d Difference) String() string {
	text := map[Change]string{Add: "missing", Update: "differs", Remove: "gone at the source"}[d.Change]
	if d.Detail != "" {
		text += ": " + d.Detail
	}
	return fmt.Sprintf("%s %s: %s", d.Kind, d.Item, text)
}

// Refusal is an item that the target refused, with the target's error.
type Refusal struct {
	Kind, Item string
	Err        error
}

// String returns the refusal as a line for people.
func (r Refusal) String() string { return fmt.Sprintf("%s %s: refused: %v", r.Kind, r.Item, r.Err) }

// Count holds the numbers of items of one kind, such as files or rules, that a migration compared, found
// different, or could not copy because its target refused them.
type Count struct {
	Kind     string `json:"kind"`
	Compared int64  `json:"compared"`
	// Added, Updated and Removed count the items that the target lacked, had with other values, or had although the
	// source does not. A run that copies has corrected these differences, except for those counted in Refused, and unless
	// Report.RemovedNothing is set.
	Added   int64 `json:"added"`
	Updated int64 `json:"updated"`
	Removed int64 `json:"removed"`
	Refused int64 `json:"refused"`
}

// Report is the outcome of a run.
type Report struct {
	// Counts has one entry per kind of item, such as files or rules, in the order in which the migration copies
	// them.
	Counts []Count `json:"counts"`
	// RemovedNothing is set if a copy has left all items that are gone at the source, because they exceed Config.MaxDelete.
	RemovedNothing bool `json:"removed_nothing,omitempty"`
	// Users are user names that have no password at the target yet: passwords cannot be copied.
	Users []string `json:"users_without_login"`
	// Unplaced counts the files that were not copied because they have no replica that can be copied. Such a file is
	// left out if it is still being uploaded, if it exists only inside an archive, or if the migration's target is a
	// Rucio server.
	Unplaced int64 `json:"files_without_replica"`
	// Seconds is the duration of the run.
	Seconds float64 `json:"seconds"`
	// Tables says, for each table of the source, how many records were copied and how many were left out. It is empty
	// if the run stopped early.
	Tables []Table `json:"tables,omitempty"`
	// Changed lists the items that the target cannot store exactly as the source has them.
	Changed []Note `json:"changed,omitempty"`
	// WithoutEffect lists the settings that the migration copies, but that only Rucio acts on: Dapple ignores
	// them.
	WithoutEffect []Note `json:"without_effect,omitempty"`
	// NotReadable lists the kinds of data that a server's API does not expose, so the migration neither copies nor
	// counts them.
	NotReadable []string `json:"not_readable,omitempty"`
	// Hints name the settings that the source's clients and RSEs may need at the target.
	Hints []string `json:"hints,omitempty"`
	// Reaper describes the stored files that Rucio's deletion daemon, the reaper, will delete because of this run. It
	// is nil unless the migration's target is a Rucio server.
	Reaper *Reaping `json:"reaper,omitempty"`
}

// Differences returns how many items differed.
func (r *Report) Differences() (n int64) {
	for _, c := range r.Counts {
		n += c.Added + c.Updated + c.Removed
	}
	return n
}

// Refused returns how many items the target refused.
func (r *Report) Refused() (n int64) {
	for _, c := range r.Counts {
		n += c.Refused
	}
	return n
}

// tally builds the Report of a run, and calls the callbacks of its Config. It is safe for concurrent use.
type tally struct {
	cfg      *Config
	mu       sync.Mutex
	began    time.Time
	compared int64
	report   Report
	// compares is set if the run only compares source and target, and copies nothing. Items that the target lacks are
	// then reported as left out instead of as copied.
	compares bool
	// notedOnce prevents duplicate notes about items that the target cannot store exactly. Its keys are the kind of
	// item, the item and the reason of each note.
	notedOnce map[[3]string]bool
}

// kindEntry returns the report's counters for a kind of item, such as files, and creates them if they are missing.
// The caller holds t.mu.
func (t *tally) kindEntry(kind string) *Count {
	i := slices.IndexFunc(t.report.Counts, func(c Count) bool { return c.Kind == kind })
	if i < 0 {
		i = len(t.report.Counts)
		t.report.Counts = append(t.report.Counts, Count{Kind: kind})
	}
	return &t.report.Counts[i]
}

// countCompared counts n compared items, and reports progress.
func (t *tally) countCompared(kind string, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kindEntry(kind).Compared += int64(n)
	if n > 0 {
		t.countRecordsLocked(kind, int64(n), 0, "", "")
	}
	if t.compared += int64(n); t.cfg.Progress != nil {
		t.cfg.Progress(kind, t.compared)
	}
}

func (t *tally) reportDifference(d Difference) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.kindEntry(d.Kind)
	switch d.Change {
	case Add:
		if c.Added++; t.compares {
			t.countRecordsLocked(d.Kind, 0, 1, d.Item, whyMissing)
		}
	case Update:
		c.Updated++
	case Remove:
		c.Removed++
	}
	if t.cfg.Differs != nil {
		t.cfg.Differs(d)
	}
}

func (t *tally) reportRefusal(kind, item string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kindEntry(kind).Refused++
	if t.cfg.Refused != nil {
		t.cfg.Refused(Refusal{kind, item, err})
	}
}

// leaveOutUnplaced records that a file is left out because it has no replica that can be copied.
func (t *tally) leaveOutUnplaced(item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.report.Unplaced++
	t.countRecordsLocked(kindFile, 0, 1, item, reason)
}

func (t *tally) noteMissingLogin(user string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.report.Users, user) {
		t.report.Users = append(t.report.Users, user)
	}
}

func (t *tally) finishReport() Report {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.report.Seconds = time.Since(t.began).Seconds()
	slices.Sort(t.report.Users)
	sortNotes(t.report.Changed)
	sortNotes(t.report.WithoutEffect)
	for _, table := range t.report.Tables {
		sortNotes(table.LeftOut)
	}
	return t.report
}
