package health

import (
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/vitals"
)

// Report is the health information that a member sends in each response to a poll. A member of an
// early version sends the zero value, which carries no information.
type Report struct {
	Free   uint64 `json:"free"`
	Wanted uint64 `json:"wanted"`
	Low    bool   `json:"low,omitempty"`
	// Held is the size of the node's reserve file, which sets disk space aside for when the disk is full. Free
	// includes these bytes.
	Held uint64 `json:"held,omitempty"`
	// Tight is set if the free space, not counting the reserve file, is below the threshold for a nearly full disk.
	// It raises an alarm, but refuses no writes.
	Tight bool `json:"tight,omitempty"`
	// Reserve is set if the disk was full, and the node has emptied its reserve file to keep writing.
	Reserve bool `json:"reserve,omitempty"`
	// HoldsFrom is the index from which the member keeps its log for the archive. It is 0 without an archive.
	HoldsFrom uint64 `json:"holds_from,omitempty"`
	// HoldWanted is the free space that the member needs to keep its log for the archive or for other members. It
	// is 0 unless the member has dropped such entries, and still lacks that space.
	HoldWanted uint64 `json:"hold_wanted,omitempty"`
	// Log is the error of the member's last write to its Raft log, or "" if that write succeeded.
	Log string `json:"log,omitempty"`
	// Leaving is set if the member has begun to stop, so it must not become the leader.
	Leaving bool `json:"leaving,omitempty"`
	// Backup is the start time of the last complete backup known to the member, as Unix time; 0 for none.
	Backup int64 `json:"backup,omitempty"`
	// CannotDial is the server id of a leader from which the member receives messages, but to which it cannot open
	// a connection; "" for none.
	CannotDial string `json:"cannot_dial,omitempty"`
	// Reads is "refused" or "fall_back" while the member cannot serve default reads fresh.
	Reads string `json:"reads,omitempty"`
	// Preferred says that the member's own settings name it as a preferred leader.
	Preferred bool `json:"preferred,omitempty"`
	// Vitals holds the member's measurements for operators.
	Vitals *vitals.Report `json:"vitals,omitempty"`
}

// Own tracks a node's own health. The zero value is ready. It is safe for concurrent use.
type Own struct {
	mu     sync.Mutex
	report Report
}

// Report returns the node's current health report.
func (o *Own) Report() Report {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.report
}

// Measured updates the report with the free disk space, and with whether the node has had to empty its reserve file.
func (o *Own) Measured(s Space, minFree int64, reserve bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.report = o.report.Next(s, minFree)
	o.report.Reserve = reserve
}

// SetHoldsFrom sets HoldsFrom in the node's health report.
func (o *Own) SetHoldsFrom(index uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.report.HoldsFrom = index
}

// SetHoldWanted sets HoldWanted in the node's health report.
func (o *Own) SetHoldWanted(bytes uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.report.HoldWanted = bytes
}

// BackedUp records the start time of a complete backup. It returns false if a later backup is known.
func (o *Own) BackedUp(begun time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if begun.Unix() <= o.report.Backup {
		return false
	}
	o.report.Backup = begun.Unix()
	return true
}

// Appended records the error of the latest write to the Raft log in the node's health report. nil clears it.
func (o *Own) Appended(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.report.Log = ""
	if err != nil {
		o.report.Log = err.Error()
	}
}

// SetVitals sets Vitals in the node's health report.
func (o *Own) SetVitals(v *vitals.Report) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.report.Vitals = v
}

// SetReads records in the node's health report what the node does with default reads.
func (o *Own) SetReads(state string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.report.Reads = state
}
