package query

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// stepsPerLookup is the number of records that a scan passes in the time of one lookup.
const stepsPerLookup = 24

// scanMetadata scans the metadata table, and reads a DID's own record only if its metadata meets the conditions. It
// alternates between the tables in batches, which begin small, because a folder may need only one file.
func (w *folderWalk) scanMetadata(v kv.View, low, high []byte, visit func(key, record []byte) (bool, error)) error {
	conditions := slices.DeleteFunc(slices.Clone(w.Filter.Where), func(c FileCondition) bool { return !c.isOnMetadata() })
	batch, scanned, limit := &w.matcher.metadata, 0, 1
	batch.reset()
	err := v.Scan(inTable(kv.TableMetadata, low[1:]), inTable(kv.TableMetadata, high[1:]), func(key, meta []byte) (bool, error) {
		matches, err := batch.meetsAll(meta, conditions)
		if err != nil {
			return false, err
		}
		if matches {
			batch.add(key, meta)
		} else {
			w.idle++
		}
		if scanned++; scanned < limit && len(batch.buffer) < readAheadBytes {
			return true, nil
		}
		more, err := visitDIDs(v, batch.rows, scanned, visit)
		if err != nil {
			return false, err
		}
		batch.reset()
		scanned, limit = 0, min(2*limit, searchCheckInterval)
		if more && !matches {
			return visit(inTable(kv.TableDID, key[1:]), nil)
		}
		return more, nil
	})
	if err != nil {
		return err
	}
	_, err = visitDIDs(v, batch.rows, scanned, visit)
	return err
}

// meetsAll reports whether a metadata record meets the conditions.
func (r *metadataReader) meetsAll(record []byte, conditions []FileCondition) (bool, error) {
	var value typedValue
	for i := range conditions {
		c := &conditions[i]
		if i == 0 || c.key != conditions[i-1].key { // both ends of a range need the same value
			encoded, err := r.valueIn(record, c.key)
			if err != nil {
				return false, err
			}
			value = decodeValue(encoded)
		}
		if !c.holds(value) {
			return false, nil
		}
	}
	return true, nil
}

// visitDIDs visits the DID record of each row. The rows were selected among so many neighbours. It scans for as long
// as that is cheaper than lookups.
func visitDIDs(v kv.View, rows []metadataRow, neighbours int, visit func(key, record []byte) (bool, error)) (more bool, err error) {
	more = true
	if steps := stepsPerLookup * (len(rows) - 1); steps > neighbours {
		low := inTable(kv.TableDID, rows[0].ref)
		err = v.Scan(low, endOfScope(low), func(key, record []byte) (_ bool, err error) {
			if steps--; bytes.Equal(key[1:], rows[0].ref) {
				rows = rows[1:]
				more, err = visit(key, record)
			}
			return more && len(rows) > 0 && steps > 0, err
		})
	}
	for ; err == nil && more && len(rows) > 0; rows = rows[1:] {
		more, err = kv.VisitRecord(v, inTable(kv.TableDID, rows[0].ref), visit)
	}
	return more, err
}
