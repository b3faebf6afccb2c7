package migration

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// Change is the operation that makes an item at the target equal to that at the source.
type Change string

// The changes.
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

// Refusal is an item that the target did not take.
type Refusal struct {
	Kind, Item string
	Err        error
}

// String returns the refusal as a line for people.
func (r Refusal) String() string { return fmt.Sprintf("%s %s: refused: %v", r.Kind, r.Item, r.Err) }

// Count says how many items of one kind were compared, and what became of those that differed.
type Count struct {
	Kind     string `json:"kind"`
	Compared int64  `json:"compared"`
	// Added, Updated and Removed count differences. Copy has mended them, but for Refused.
	Added   int64 `json:"added"`
	Updated int64 `json:"updated"`
	Removed int64 `json:"removed"`
	Refused int64 `json:"refused"`
}

// Report is the outcome of a run.
type Report struct {
	// Counts has one entry per kind, in the order in which they are copied.
	Counts []Count `json:"counts"`
	// Users are user names that have no password at the target yet: passwords cannot be copied.
	Users []string `json:"users_without_login"`
	// Unplaced counts files without a replica that are left out: they are being uploaded or in an archive, or the target
	// is a Rucio.
	Unplaced int64 `json:"files_without_replica"`
	// Seconds is the duration of the run.
	Seconds float64 `json:"seconds"`
	// Tables accounts for every record of the source. It is empty if the run did not get to its end.
	Tables []Table `json:"tables,omitempty"`
	// Changed has items that the target cannot have exactly as the source does.
	Changed []Note `json:"changed,omitempty"`
	// WithoutEffect has settings that are copied, and have an effect only in Rucio.
	WithoutEffect []Note `json:"without_effect,omitempty"`
	// NotReadable says what a server does not tell, so that it is neither copied nor counted.
	NotReadable []string `json:"not_readable,omitempty"`
	// Reaper is nil unless the target is a Rucio.
	Reaper *Reaping `json:"reaper,omitempty"`
}

// Differences returns how many items differed.
func (r *Report) Differences() (n int64) {
	for _, c := range r.Counts {
		n += c.Added + c.Updated + c.Removed
	}
	return n
}

// Refused returns how many items the target did not take.
func (r *Report) Refused() (n int64) {
	for _, c := range r.Counts {
		n += c.Refused
	}
	return n
}

// tally counts while a run is under way. It may be used by many goroutines.
type tally struct {
	cfg      *Config
	mu       sync.Mutex
	began    time.Time
	compared int64
	report   Report
	// compares is set if the run changes nothing, so that missing items stay so.
	compares bool
	// altered has the kinds, items and reasons that alterOnce has noted.
	altered map[[3]string]bool
}

// count returns the entry of a kind. The caller holds the lock.
func (t *tally) count(kind string) *Count {
	i := slices.IndexFunc(t.report.Counts, func(c Count) bool { return c.Kind == kind })
	if i < 0 {
		i = len(t.report.Counts)
		t.report.Counts = append(t.report.Counts, Count{Kind: kind})
	}
	return &t.report.Counts[i]
}

// see counts items that are compared.
func (t *tally) see(kind string, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count(kind).Compared += int64(n)
	if n > 0 {
		t.enter(kind, int64(n), 0, "", "")
	}
	if t.compared += int64(n); t.cfg.Progress != nil {
		t.cfg.Progress(kind, t.compared)
	}
}

func (t *tally) differ(d Difference) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.count(d.Kind)
	switch d.Change {
	case Add:
		if c.Added++; t.compares {
			t.enter(d.Kind, 0, 1, d.Item, whyMissing)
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

func (t *tally) refuse(kind, item string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count(kind).Refused++
	if t.cfg.Refused != nil {
		t.cfg.Refused(Refusal{kind, item, err})
	}
}

// unplaced leaves out a file without a replica.
func (t *tally) unplaced(item, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.report.Unplaced++
	t.enter(kindFile, 0, 1, item, reason)
}

func (t *tally) lacksLogin(user string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.report.Users, user) {
		t.report.Users = append(t.report.Users, user)
	}
}

func (t *tally) finish() Report {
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
