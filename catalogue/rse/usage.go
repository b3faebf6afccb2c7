package rse

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// UsageSourceCatalogue is the source name under which the catalogue's own counters are listed. Clients must not report
// usage under this name.
const UsageSourceCatalogue = "rucio"

// maxUsageHistory is the maximum number of space usage reports that are kept per RSE and reporter (source).
const maxUsageHistory = 1000

// Usage is a report about the used and free space of an RSE. Source names the reporter. Values that were not
// reported are nil.
type Usage struct {
	Source string
	// Used and Free are in bytes. Files is a number of files.
	Used, Free, Files *uint64
	// Reported is the log time at which the usage was reported, in microseconds.
	Reported int64
}

// Total returns the sum of used and free bytes. A value that was not reported counts as 0.
func (u *Usage) Total() uint64 {
	var sum uint64
	for _, part := range [...]*uint64{u.Used, u.Free} {
		if part != nil {
			sum += *part
		}
	}
	return sum
}

const usageFormat = 1

func (u *Usage) valueFields() [3]**uint64 { return [...]**uint64{&u.Used, &u.Free, &u.Files} }

// AppendUsage appends to b the encoding of a report about an RSE's space usage. It omits u.Source, the name of the
// reporter, which is stored in the record's key.
func AppendUsage(b []byte, u *Usage) []byte {
	b = binary.AppendVarint(append(b, usageFormat), u.Reported)
	for _, field := range u.valueFields() {
		b = kv.AppendBool(b, *field != nil)
		if *field != nil {
			b = binary.AppendUvarint(b, **field)
		}
	}
	return b
}

// ParseUsage decodes a stored report about an RSE's space usage. source is the name of the reporter, which b does
// not contain.
func ParseUsage(source string, b []byte) (Usage, error) {
	r := kv.NewRecordReader(b, usageFormat)
	u := Usage{Source: source, Reported: r.Varint()}
	for _, field := range u.valueFields() {
		if r.Bool() {
			value := r.Uvarint()
			*field = &value
		}
	}
	return u, r.Done()
}

func usagePrefix(rse uint32) []byte { return kv.IDKey(kv.TableRSEUsage, rse) }

func usageSourcePrefix(rse uint32, source string) []byte {
	return append(append(usagePrefix(rse), source...), 0)
}

// usageReports returns an RSE's space usage reports, ordered by the source that reported them and then from the
// oldest to the newest.
func usageReports(v kv.View, rse uint32) iter.Seq2[Usage, error] {
	low := usagePrefix(rse)
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, value []byte) (Usage, error) {
		source, _, err := kv.ParseText0(key[len(low):])
		if err != nil {
			return Usage{}, fmt.Errorf("usage of RSE %d: %w", rse, err)
		}
		u, err := ParseUsage(source, value)
		if err != nil {
			return Usage{}, fmt.Errorf("usage of RSE %d: %w", rse, err)
		}
		return u, nil
	})
}

// UsageHistory returns the space usage reports about an RSE from one reporter (source), or from all if source is
// "". They are ordered by source, and then from the newest to the oldest. A report is valid until the next
// iteration.
func UsageHistory(v kv.View, rse uint32, source string) iter.Seq2[*Usage, error] {
	return kv.Rows(func(yield func(*Usage) bool) error {
		var reports []Usage // the reports of the current source
		flush := func() (more bool) {
			for i := len(reports) - 1; i >= 0; i-- {
				if !yield(&reports[i]) {
					return false
				}
			}
			reports = reports[:0]
			return true
		}
		for u, err := range usageReports(v, rse) {
			if err != nil {
				return err
			}
			if source != "" && u.Source != source {
				continue
			}
			if len(reports) > 0 && reports[0].Source != u.Source && !flush() {
				return nil
			}
			reports = append(reports, u)
		}
		flush()
		return nil
	})
}

// LatestUsage returns each reporter's latest report about an RSE's space usage, sorted by the reporter's name.
func LatestUsage(v kv.View, rse uint32) ([]Usage, error) {
	var latest []Usage
	for u, err := range usageReports(v, rse) {
		if err != nil {
			return nil, err
		}
		if n := len(latest); n > 0 && latest[n-1].Source == u.Source {
			latest[n-1] = u
		} else {
			latest = append(latest, u)
		}
	}
	return latest, nil
}

// SetUsage executes command.SetRSEUsage: it records a report about the space of an RSE.
func SetUsage(tx changes.Tx, at kv.Stamp, c *command.SetRSEUsage) ([]byte, error) {
	switch c.Source {
	case "":
		return nil, command.Errorf(command.CodeInvalidObject, "a usage needs a source")
	case UsageSourceCatalogue:
		return nil, command.Errorf(command.CodeInvalidValue, "the usage of source '%s' is what the catalogue counts", c.Source)
	}
	if err := names.ValidateText("source", c.Source); err != nil {
		return nil, err
	}
	r, err := findRSEToChange(tx, at, c.Rse, account.ActionSetRSEUsage)
	if err != nil {
		return nil, err
	}
	prefix := usageSourcePrefix(r.ID, c.Source)
	var oldest []byte
	kept := 0
	err = tx.Scan(prefix, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
		if kept == 0 {
			oldest = bytes.Clone(key)
		}
		kept++
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	if kept == 0 {
		if err := checkUsageSources(tx, r); err != nil {
			return nil, err
		}
	}
	if kept >= maxUsageHistory {
		tx.Delete(oldest)
	}
	report := &Usage{Used: c.Used, Free: c.Free, Files: c.Files, Reported: at.Time}
	tx.Put(kv.AppendNumber(prefix, at.Revision), AppendUsage(nil, report))
	tx.Note(at, rseChange(r.Name, changes.ChangedUsage, c.Source, ""))
	return nil, storeSpaceReport(tx, at, r.ID, c)
}

// maxUsageSources is the maximum number of sources that may report the usage of one RSE since feature level 8.
const maxUsageSources = 16

func checkUsageSources(v kv.View, r *RSE) error {
	if bounded, err := kv.Reached(v, kv.Level8); err != nil || !bounded {
		return err
	}
	low := usagePrefix(r.ID)
	end := kv.PrefixEnd(low)
	for sources, next := 0, low; ; sources++ {
		var source []byte
		err := v.Scan(next, end, func(key, _ []byte) (bool, error) {
			name, _, err := kv.ParseText0(key[len(low):])
			source = usageSourcePrefix(r.ID, name)
			return false, err
		})
		if err != nil || source == nil {
			return err
		}
		if sources+1 >= maxUsageSources {
			refusal := command.Errorf(command.CodeTooManyItems, "RSE '%s' has reports of %d sources already", r.Name, maxUsageSources)
			explains, err := kv.Reached(v, kv.Level11) // the message is replicated state, so only a new feature level may change it
			if explains {
				refusal.Message += ", which is the limit: use one of these sources"
			}
			return cmp.Or(err, error(refusal))
		}
		next = kv.PrefixEnd(source)
	}
}

// deleteUsage deletes an RSE's space usage reports and its limits, such as MinFreeSpace.
func deleteUsage(tx changes.Tx, rse uint32) error {
	var keys [][]byte
	for _, low := range [...][]byte{usagePrefix(rse), limitKey(rse, "")} {
		err := tx.Scan(low, kv.PrefixEnd(low), func(key, _ []byte) (bool, error) {
			keys = append(keys, bytes.Clone(key))
			return true, nil
		})
		if err != nil {
			return err
		}
	}
	for _, key := range keys {
		tx.Delete(key)
	}
	if _, found, err := tx.Get(spaceKey(rse)); err != nil || !found {
		return err
	}
	tx.Delete(spaceKey(rse))
	return nil
}
