package importer

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// Summary reports the progress of an import. Items that already existed count as done.
type Summary struct {
	// Read is the number of bytes read. Lines is the number of non-empty lines.
	Read, Lines int64
	// Files counts the files with at least one accepted replica. Replicas counts the accepted replicas.
	Files, Replicas int64
	// Datasets counts the datasets created. Attached counts the files that are now in the dataset that the input
	// names for them, once per dataset.
	Datasets, Attached int64
	// Refused counts refused items: lines, replicas, and files in datasets. It includes those from before the import
	// resumed.
	Refused int64
	// WithoutChecksum counts the files whose lines give them no adler32, md5 or sha256.
	WithoutChecksum int64
	// Described counts the files whose metadata were set.
	Described int64
	// Elapsed is the time since the import started.
	Elapsed time.Duration
}

// Rate returns a count per second, or 0 if no time has passed.
func (s Summary) Rate(n int64) float64 {
	if s.Elapsed <= 0 {
		return 0
	}
	return float64(n) / s.Elapsed.Seconds()
}

// Refusal describes an input line, replica or dataset member that could not be imported. The import continues.
type Refusal struct {
	// Source and Line (from 1) locate the item. If Object is set, Line counts the objects of a JSON array.
	Source string
	Line   int
	Object bool
	// Item names the file, with RSE or dataset; it is empty for a line that cannot be read.
	Item string
	// Err is the reason for the refusal.
	Err error
}

// String formats the refusal as one line: position, item and reason.
func (r Refusal) String() string {
	where := itemPosition{r.Line, r.Object}.formatIn(r.Source)
	if r.Item != "" {
		where += ": " + r.Item
	}
	return fmt.Sprintf("%s: %v", where, r.Err)
}

// tally holds the counters of an import. It is safe for concurrent use.
type tally struct {
	start                                                     time.Time
	read, lines, files, replicas, datasets, attached, refused atomic.Int64
	withoutChecksum, described                                atomic.Int64

	mu        sync.Mutex // serializes the calls of the callback that reports refused items
	refusedTo func(Refusal)
}

// countFile counts an accepted file, and whether it lacks a checksum.
func (t *tally) countFile(i *item) {
	t.files.Add(1)
	if len(i.replicas) > 0 && i.newKinds() == 0 && !i.fileHasChecksum {
		t.withoutChecksum.Add(1)
	}
}

func (t *tally) countRefusal(r Refusal) {
	t.refused.Add(1)
	if t.refusedTo != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.refusedTo(r)
	}
}

func (t *tally) buildSummary() Summary {
	return Summary{
		Read: t.read.Load(), Lines: t.lines.Load(), Files: t.files.Load(), Replicas: t.replicas.Load(), Datasets: t.datasets.Load(),
		Attached: t.attached.Load(), Refused: t.refused.Load(), WithoutChecksum: t.withoutChecksum.Load(), Described: t.described.Load(),
		Elapsed: time.Since(t.start),
	}
}
