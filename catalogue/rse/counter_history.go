package rse

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// An RSE's counter history is a series of samples of its file and byte counts. It begins with a sample of zero when
// the RSE gets its first files, and ends with one when the RSE is deleted. So a first sample that is not zero tells
// the reader that the start of the history is missing. The RSE then held files before feature level 9, which
// introduced the history, or more than a year ago.

func counterHistoryKey(rse uint32) []byte { return kv.IDKey(kv.TableRSEHistory, rse) }

// addToHistory appends an RSE's file and byte counts to its usage history, at most once per day. Call it before the
// counts change. It does nothing below feature level 9.
func (c *Counters) addToHistory(tx changes.Tx, at kv.Stamp, rse uint32) error {
	if c.Updated != 0 && c.Updated/sampleInterval == at.Time/sampleInterval {
		return nil
	}
	if kept, err := kv.Reached(tx, kv.Level9); err != nil || !kept {
		return err
	}
	if c.Updated == 0 {
		return appendSample(tx, counterHistoryKey(rse), Sample{Time: at.Time})
	}
	return appendSample(tx, counterHistoryKey(rse), Sample{c.Updated, c.Total()})
}

// endHistory appends a final sample of zero files and bytes to the usage history of an RSE that is being deleted.
// The sample has the time of the counters' last change, when the RSE became empty. Below feature level 9,
// endHistory does nothing.
func (c *Counters) endHistory(tx changes.Tx, rse uint32) error {
	if kept, err := kv.Reached(tx, kv.Level9); err != nil || !kept || c.Updated == 0 {
		return err
	}
	return appendSample(tx, counterHistoryKey(rse), Sample{Time: c.Updated})
}

// CounterHistory returns the files and bytes at an RSE at the end of each day on which they changed,
// oldest first. The last sample holds the current counters.
func CounterHistory(v kv.View, rse uint32) ([]Sample, error) {
	samples, err := GetSamples(v, counterHistoryKey(rse))
	if err != nil {
		return nil, err
	}
	c, err := GetCounters(v, rse)
	if err == nil && c.Updated != 0 {
		samples = append(samples, Sample{c.Updated, c.Total()})
	}
	return samples, err
}

// CounterHistories returns the history of the file and byte counts of every RSE that has held files, including
// deleted RSEs, in the order of their numeric ids.
func CounterHistories(v kv.View) iter.Seq2[[]Sample, error] {
	return kv.Rows(func(yield func([]Sample) bool) error {
		low := []byte{kv.TableRSE}
		return v.Scan(low, kv.PrefixEnd(low), func(key, _ []byte) (bool, error) {
			rse, _, err := kv.ParseID(key[1:])
			if err != nil {
				return false, err
			}
			samples, err := CounterHistory(v, rse)
			return err == nil && yield(samples), err
		})
	})
}
