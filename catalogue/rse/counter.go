package rse

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseindex"
	"github.com/dapple-catalogue/dapple/command"
)

// CounterStates contains the one-letter codes of all replica states, such as A for available. An RSE stores its
// file and byte counts per state in this order.
const CounterStates = "ABCDTU"

// Tally is a number of files and the sum of their bytes.
type Tally struct{ Files, Bytes uint64 }

// Counters are the exact numbers of files and bytes at an RSE.
type Counters struct {
	// Updated is the log time in microseconds of the last change, or 0 if there was none.
	Updated int64
	States  [len(CounterStates)]Tally
}

// Of returns the files and bytes in one state.
func (c *Counters) Of(s command.ReplicaState) Tally {
	if i := CounterIndex(s); i >= 0 {
		return c.States[i]
	}
	return Tally{}
}

// Total returns the files and bytes in all states.
func (c *Counters) Total() Tally {
	var sum Tally
	for _, t := range c.States {
		sum.Files += t.Files
		sum.Bytes += t.Bytes
	}
	return sum
}

// CounterIndex returns the index of a state in CounterStates, or -1 for an unknown state.
func CounterIndex(s command.ReplicaState) int {
	return strings.IndexByte(CounterStates, byte(s))
}

const counterFormat = 1

// AppendCounters appends the record of counters, which ParseCounters reads.
func AppendCounters(b []byte, c *Counters) []byte {
	b = append(b, counterFormat)
	b = binary.AppendVarint(b, c.Updated)
	for _, t := range c.States {
		b = binary.AppendUvarint(b, t.Files)
		b = binary.AppendUvarint(b, t.Bytes)
	}
	return b
}

// ParseCounters decodes b, the stored file and byte counts of the RSE whose numeric id is rse.
func ParseCounters(rse uint32, b []byte) (*Counters, error) {
	c, err := decodeCounters(rse, b)
	if err != nil {
		return nil, err
	}
	return &c, nil
}

func decodeCounters(rse uint32, b []byte) (Counters, error) {
	r := kv.NewRecordReader(b, counterFormat)
	c := Counters{Updated: r.Varint()}
	for i := range c.States {
		c.States[i] = Tally{Files: r.Uvarint(), Bytes: r.Uvarint()}
	}

	if err := r.Done(); err != nil {
		return Counters{}, fmt.Errorf("counters of RSE %d: %w", rse, err)
	}
	return c, nil
}

// GetCounters returns the counters of an RSE. They are zero if it has never held a file.
func GetCounters(v kv.View, rse uint32) (*Counters, error) {
	c, err := loadCounters(v, rse)
	return &c, err
}

// loadCounters is GetCounters without an allocation, for the commands that change replicas.
func loadCounters(v kv.View, rse uint32) (Counters, error) {
	b, found, err := v.Get(kv.IDKey(kv.TableRSECounter, rse))
	if err != nil {
		return Counters{}, err
	}
	if !found {
		return Counters{}, nil
	}

	return decodeCounters(rse, b)
}

// NumberedCounters pairs an RSE's numeric id with its counters of files and bytes.
type NumberedCounters struct {
	RSE uint32
	*Counters
}

// AllCounters returns the file and byte counters of every existing RSE that has ever held a file, in
// the order of their numeric ids.
func AllCounters(v kv.View) iter.Seq2[NumberedCounters, error] {
	low := []byte{kv.TableRSECounter}
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, value []byte) (NumberedCounters, error) {
		rse, _, err := kv.ParseID(key[1:])
		if err != nil {
			return NumberedCounters{}, err
		}
		c, err := ParseCounters(rse, value)
		return NumberedCounters{rse, c}, err
	})
}

// CountReplicas returns the number of replicas at all RSEs.
func CountReplicas(v kv.View) (all uint64, err error) {
	for c, err := range AllCounters(v) {
		if err != nil {
			return 0, err
		}
		all += c.Total().Files
	}
	return all, nil
}

// CounterChanges collects the changes of a command, so that the counters of each RSE are read and written
// once. The RSEs are in a sorted slice, since one command names few.
type CounterChanges struct {
	rses   []counterChange
	claims []AccountClaims
	index  rseindex.Batch
}

type counterChange struct {
	rse    uint32
	states [len(CounterStates)]struct{ files, bytes int64 }
}

// Add adds replicas in a state at an RSE, and the sum of their bytes. Both numbers may be negative.
func (c *CounterChanges) Add(rse uint32, s command.ReplicaState, files, bytes int64) {
	at, found := slices.BinarySearchFunc(c.rses, rse, func(x counterChange, rse uint32) int { return cmp.Compare(x.rse, rse) })
	if !found {
		c.rses = slices.Insert(c.rses, at, counterChange{rse: rse})
	}
	if i := CounterIndex(s); i >= 0 {
		c.rses[at].states[i].files += files
		c.rses[at].states[i].bytes += bytes
	}
}

// AddReplica counts a new replica of a file, and adds the file to the index of the files at that RSE.
func (c *CounterChanges) AddReplica(rse uint32, file kv.Ref, s command.ReplicaState, bytes uint64) {
	c.Add(rse, s, 1, int64(bytes))
	c.index.Add(rse, file)
}

// RemoveReplica subtracts a replica from the counts of its RSE, and removes the file from the index of the files at
// that RSE.
func (c *CounterChanges) RemoveReplica(rse uint32, file kv.Ref, s command.ReplicaState, bytes uint64) {
	c.Add(rse, s, -1, -int64(bytes))
	c.index.Remove(rse, file)
}

// Move moves one replica of the given size from one state to another.
func (c *CounterChanges) Move(rse uint32, from, to command.ReplicaState, bytes uint64) {
	c.Add(rse, from, -1, -int64(bytes))
	c.Add(rse, to, 1, int64(bytes))
}

// AdjustCounters applies the changes that a command has collected to the stored file and byte counters of the RSEs.
// It returns kv.ErrRecord if a counter would fall below zero.
func AdjustCounters(tx changes.Tx, at kv.Stamp, changes *CounterChanges) error {
	for i := range changes.rses {
		change := &changes.rses[i]
		c, err := loadCounters(tx, change.rse)
		if err != nil {
			return err
		}
		if err := c.addToHistory(tx, at, change.rse); err != nil {
			return err
		}
		for s, d := range change.states {
			t := &c.States[s]
			if (d.files < 0 && uint64(-d.files) > t.Files) || (d.bytes < 0 && uint64(-d.bytes) > t.Bytes) {
				return fmt.Errorf("%w: counters of RSE %d fall below zero", kv.ErrRecord, change.rse)
			}
			t.Files += uint64(d.files)
			t.Bytes += uint64(d.bytes)
		}
		c.Updated = at.Time
		tx.Put(kv.IDKey(kv.TableRSECounter, change.rse), AppendCounters(make([]byte, 0, 64), &c))
	}
	if err := changes.index.Write(tx); err != nil {
		return err
	}
	return changes.writeClaims(tx)
}
