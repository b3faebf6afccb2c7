package transfer

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Link is a pair of RSEs between which files are copied.
type Link struct{ Source, Destination uint32 }

// ActivityLoad counts the copies, bytes and failures of one activity on a link.
type ActivityLoad struct {
	Activity            string
	Done, Bytes, Failed uint64
}

const (
	// loadPeriod is the length of the period over which the copy attempts between two RSEs are totalled, in
	// microseconds.
	loadPeriod int64 = 10 * 60 * 1_000_000
	// keptPeriods is the number of ten-minute periods for which the transfer statistics of a pair of RSEs are kept:
	// six hours plus the current period.
	keptPeriods = 37
	// hourPeriods is the number of ten-minute periods of transfer statistics, before the current one, that count as
	// the last hour.
	hourPeriods = 6
	// maxActivities is the maximum number of activities that a link counts separately in one period. Further activities
	// are counted together under the name "".
	maxActivities = 32
)

const loadFormat = 1

func linkKey(link Link) []byte {
	return kv.AppendID(kv.IDKey(kv.TableLinkLoad, link.Source), link.Destination)
}

// countOnLink adds a copy attempt to the statistics of its source and destination RSE, if the source is known.
// There is one record per ten-minute period, which overwrites the record of about six hours earlier.
func countOnLink(tx changes.Tx, t *Try) error {
	if t.Source == 0 {
		return nil
	}
	period := t.Ended / loadPeriod
	key := append(linkKey(Link{t.Source, t.RSE}), byte(period%keptPeriods))
	b, found, err := tx.Get(key)
	if err != nil {
		return err
	}
	var loads []ActivityLoad
	if found {
		counted, all, err := ParseLoads(b)
		if err != nil {
			return err
		}
		if counted == period {
			loads = all
		}
	}
	tx.Put(key, AppendLoads(nil, period, addTry(loads, t)))
	return nil
}

func addTry(loads []ActivityLoad, t *Try) []ActivityLoad {
	activity := t.Activity
	if len(loads) >= maxActivities && indexOfActivity(loads, activity) < 0 {
		activity = ""
	}
	i := indexOfActivity(loads, activity)
	if i < 0 {
		i = len(loads)
		loads = append(loads, ActivityLoad{Activity: activity})
	}
	if t.Done {
		loads[i].Done++
		loads[i].Bytes += t.Bytes
	} else {
		loads[i].Failed++
	}
	return loads
}

func indexOfActivity(loads []ActivityLoad, activity string) int {
	return slices.IndexFunc(loads, func(l ActivityLoad) bool { return l.Activity == activity })
}

// AppendLoads appends the record with the transfer counts of one pair of RSEs in one ten-minute period, by
// activity. ParseLoads decodes it.
func AppendLoads(b []byte, period int64, loads []ActivityLoad) []byte {
	b = binary.AppendUvarint(append(b, loadFormat), uint64(period))
	for _, l := range loads {
		b = binary.AppendUvarint(kv.AppendString(b, l.Activity), l.Done)
		b = binary.AppendUvarint(binary.AppendUvarint(b, l.Bytes), l.Failed)
	}
	return b
}

// ParseLoads decodes the record with the transfer counts of one pair of RSEs in one ten-minute period, by activity.
func ParseLoads(b []byte) (period int64, loads []ActivityLoad, err error) {
	d := kv.NewRecordReader(b, loadFormat)
	period = int64(d.Uvarint())
	for d.Err() == nil && len(d.Rest) > 0 {
		loads = append(loads, ActivityLoad{Activity: d.Text(), Done: d.Uvarint(), Bytes: d.Uvarint(), Failed: d.Uvarint()})
	}
	return period, loads, d.Done()
}

// LinkLoad holds the recent transfer statistics of a link.
type LinkLoad struct {
	Link
	// Hour and SixHours are the transfer totals of the last hour and the last six hours, by activity, in no order.
	// Both include the current, unfinished ten-minute period.
	Hour, SixHours []ActivityLoad
}

// LinkLoads returns the statistics of each pair of RSEs with copy attempts in the last six hours, in ascending order.
func LinkLoads(v kv.View) iter.Seq2[*LinkLoad, error] {
	return kv.Rows(func(yield func(*LinkLoad) bool) error {
		_, clock, err := kv.Clock(v)
		if err != nil {
			return err
		}
		now, one, more := clock/loadPeriod, &LinkLoad{}, true
		low := []byte{kv.TableLinkLoad}
		err = v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
			link, err := parseLink(key)
			if err != nil {
				return false, err
			}
			if link != one.Link {
				if len(one.SixHours) > 0 && !yield(one) {
					more = false
					return false, nil
				}
				one = &LinkLoad{Link: link}
			}
			return true, one.add(now, value)
		})
		if err == nil && more && len(one.SixHours) > 0 {
			yield(one)
		}
		return err
	})
}

func parseLink(key []byte) (link Link, err error) {
	if len(key) != 10 {
		return link, kv.ErrKey
	}
	return Link{binary.BigEndian.Uint32(key[1:]), binary.BigEndian.Uint32(key[5:])}, nil
}

// add adds value, the encoded transfer counts of one ten-minute period, to the totals in l, unless that period is
// over six hours old. now is the number of the current period.
func (l *LinkLoad) add(now int64, value []byte) error {
	period, loads, err := ParseLoads(value)
	if err != nil {
		return err
	}
	if age := now - period; age < keptPeriods {
		l.SixHours = AddLoads(l.SixHours, loads)
		if age <= hourPeriods {
			l.Hour = AddLoads(l.Hour, loads)
		}
	}
	return nil
}

// AddLoads adds the counts of copies, bytes and failures in loads to the entries of sums that have the same
// activity. It appends the activities that sums lacks, and returns the result.
func AddLoads(sums, loads []ActivityLoad) []ActivityLoad {
	for _, l := range loads {
		i := indexOfActivity(sums, l.Activity)
		if i < 0 {
			sums = append(sums, l)
			continue
		}
		sums[i].Done += l.Done
		sums[i].Bytes += l.Bytes
		sums[i].Failed += l.Failed
	}
	return sums
}
