// Package rseindex is the index of files by RSE, since feature level 11.
//
// An entry is the number of an RSE and the reference of a file that has a replica there. A single entry is a key of
// kv.TableRSEFile, which is written without a read. A key for each replica would slow bulk commands down, so these
// pack neighbouring entries into runs in kv.TableRSERun. The key of a run is at or after its last entry, and before
// the first entry of the next run. An entry may be in both tables.
package rseindex

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// minRun is the minimum number of new entries that are packed into a run, a record of many entries. For fewer,
// single keys are cheaper than reading and rewriting the run.
const minRun = 16

// maxSingles is the largest number of entries that get single keys after one search for a run, from feature level 20.
const maxSingles = 8 * minRun

// rseBytes is the length in bytes of the RSE's numeric id, with which each entry in the index of files by RSE
// starts.
const rseBytes = 4

func entryOf(texts *kv.TextArena, rse uint32, file kv.Ref) string {
	var ids [2 * rseBytes]byte
	return texts.Join(string(kv.AppendID(kv.AppendID(ids[:0], rse), file.Scope)), file.Name)
}

// Batch collects one command's changes to the index of files by RSE. The zero value is empty.
type Batch struct {
	added, removed []string
	texts          kv.TextArena
}

// Add notes that a file has a replica at an RSE.
func (b *Batch) Add(rse uint32, file kv.Ref) { b.added = append(b.added, entryOf(&b.texts, rse, file)) }

// Remove notes that a file no longer has a replica at an RSE.
func (b *Batch) Remove(rse uint32, file kv.Ref) {
	b.removed = append(b.removed, entryOf(&b.texts, rse, file))
}

// Write stores the changes, the removals first. Below feature level 11 it does nothing.
func (b *Batch) Write(tx kv.Writer) error {
	if len(b.added)+len(b.removed) == 0 {
		return nil
	}
	level, err := kv.FeatureLevel(tx)
	if err != nil {
		return err
	}
	if level < kv.Level11 {
		return nil
	}

	slices.Sort(b.removed)
	slices.Sort(b.added)
	if err := removeEntries(tx, b.removed); err != nil {
		return err
	}
	if level < kv.Level20 {
		return addEntries(tx, b.added, minRun)
	}
	return addEntries(tx, b.added, maxSingles)
}

// addEntries adds sorted entries to the index of files by RSE. It packs neighbouring entries into runs, records
// that hold many entries. If a search finds too few neighbours, the next minRun entries get single keys. That number
// doubles with each further such search, up to mostSingles, so that scattered names cost few searches.
func addEntries(tx kv.Writer, entries []string, mostSingles int) error {
	singles := minRun
	for len(entries) > 0 {
		var r run
		n, err := 0, error(nil)
		if len(entries) >= minRun {
			if r, n, err = findRun(tx, entries); err != nil {
				return err
			}
		}
		if n < minRun {
			n = min(singles, len(entries))
			singles = min(2*singles, mostSingles)
			for _, entry := range entries[:n] {
				tx.Put(kv.TextKey(kv.TableRSEFile, entry), nil)
			}
		} else {
			held, err := r.decodeEntries()
			if err != nil {
				return err
			}
			putRuns(tx, slices.Compact(mergeSorted(held, entries[:n])), r.end)
			singles = minRun
		}
		entries = entries[n:]
	}
	return nil
}

// mergeSorted returns the entries of two sorted lists, in order.
func mergeSorted(a, b []string) []string {
	merged := make([]string, 0, len(a)+len(b))
	for _, entry := range a {
		before, _ := slices.BinarySearch(b, entry)
		merged, b = append(append(merged, b[:before]...), entry), b[before:]
	}
	return append(merged, b...)
}

// removeEntries removes sorted entries from the index of files by RSE. It looks in both of the index's tables: that
// of single entries, and that of runs (records that pack many entries).
func removeEntries(tx kv.Writer, entries []string) error {
	for len(entries) > 0 {
		r, n, err := findRun(tx, entries)
		if err != nil {
			return err
		}
		held, err := r.decodeEntries()
		if err != nil {
			return err
		}
		before := len(held)
		held = slices.DeleteFunc(held, func(entry string) bool {
			_, removed := slices.BinarySearch(entries[:n], entry)
			return removed
		})
		if len(held) < before {
			putRuns(tx, held, r.end)
		}
		for _, entry := range entries[:n] {
			tx.Delete(kv.TextKey(kv.TableRSEFile, entry))
		}
		entries = entries[n:]
	}
	return nil
}

// findRun returns the run (a record that packs neighbouring index entries) that the first of the sorted entries
// belongs in, and how many of the entries belong in it. If the first entry sorts after all runs of its RSE, findRun
// returns the zero run.
func findRun(v kv.View, entries []string) (r run, n int, err error) {
	high := kv.PrefixEnd(kv.TextKey(kv.TableRSERun, entries[0][:rseBytes]))
	after := string(high[1:])
	err = v.Scan(kv.TextKey(kv.TableRSERun, entries[0]), high, func(key, value []byte) (bool, error) {
		r = run{string(key[1:]), bytes.Clone(value)}
		after = r.end + "\x00"
		return false, nil
	})
	n, _ = slices.BinarySearch(entries, after)
	return r, n, err
}
