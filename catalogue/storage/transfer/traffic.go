package transfer

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// TrafficWeeks is the number of weeks of traffic that are kept, including the current one. Each adds about 20
	// bytes to a link's record.
	TrafficWeeks = 52
	// TrafficHours is the number of hours of traffic that are kept.
	TrafficHours = 24

	hour int64 = 3600 * 1_000_000
)

// Traffic holds the history of transfers between two RSEs.
type Traffic struct {
	// Link.Source is 0 if the source is unknown.
	Link
	// Weeks lists the weeks with copies, and Hours the hours with copies or failures, the oldest first.
	Weeks []TrafficWeek
	Hours []TrafficHour
}

// TrafficWeek holds the totals copied in one week.
type TrafficWeek struct {
	// Start is the beginning of the week (Monday, 0:00 UTC), in microseconds since 1970.
	Start int64
	rse.Tally
}

// TrafficHour holds the totals copied in one hour, and the failures.
type TrafficHour struct {
	// Start is the beginning of the hour, in microseconds.
	Start int64
	rse.Tally
	Failed Failures
}

// Failures counts failures by command.FailureCause.
type Failures [command.FailureCauses]uint64

// Add adds the counts of failed transfers in other to f, cause by cause.
func (f *Failures) Add(other *Failures) {
	for cause, n := range other {
		f[cause] += n
	}
}

// Sum returns the total number of failures.
func (f *Failures) Sum() (n uint64) {
	for _, one := range f {
		n += one
	}
	return n
}

func (f *Failures) appendTo(b []byte) []byte {
	for _, n := range f {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func (f *Failures) read(r *kv.RecordReader) {
	for cause := range f {
		f[cause] = r.Uvarint()
	}
}

// Day sums the transfers between two RSEs in the last 24 hours (TrafficHours).
type Day struct {
	Link
	Copied rse.Tally
	Failed Failures
}

// LastDays returns the totals of each link that had attempts in the TrafficHours before now, ordered by source
// and destination. It decodes only the recent hours of each record.
func LastDays(v kv.View, now int64) iter.Seq2[Day, error] {
	return kv.Rows(func(yield func(Day) bool) error {
		low := []byte{kv.TableTraffic}
		return v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
			if len(key) != 9 {
				return false, kv.ErrKey
			}
			day := Day{Link: Link{binary.BigEndian.Uint32(key[1:]), binary.BigEndian.Uint32(key[5:])}}
			r := kv.NewRecordReader(value, trafficFormat)
			tried := false
			for n := r.Uvarint(); n > 0; n-- { // the record lists the latest hour first
				h := readHour(r)
				if r.Err() != nil {
					return false, kv.RecordError(r.Err(), "traffic between", "two RSEs")
				}
				if h.Start <= now-TrafficHours*hour {
					break
				}
				day.Copied.Files, day.Copied.Bytes, tried = day.Copied.Files+h.Files, day.Copied.Bytes+h.Bytes, true
				day.Failed.Add(&h.Failed)
			}
			return !tried || yield(day), nil
		})
	})
}

const trafficFormat = 1

func trafficKey(link Link) []byte {
	return kv.AppendID(kv.IDKey(kv.TableTraffic, link.Source), link.Destination)
}

// AppendTraffic appends the stored encoding of the transfer history between two RSEs to b. The latest hour comes
// first, so that a reader of recent traffic can stop decoding early.
func AppendTraffic(b []byte, t *Traffic) []byte {
	b = binary.AppendUvarint(append(b, trafficFormat), uint64(len(t.Hours)))
	for _, h := range slices.Backward(t.Hours) {
		b = binary.AppendUvarint(b, uint64(h.Start/hour))
		b = binary.AppendUvarint(binary.AppendUvarint(b, h.Files), h.Bytes)
		b = h.Failed.appendTo(b)
	}
	for _, w := range t.Weeks {
		b = binary.AppendVarint(b, w.Start)
		b = binary.AppendUvarint(binary.AppendUvarint(b, w.Files), w.Bytes)
	}
	return b
}

func readHour(r *kv.RecordReader) TrafficHour {
	h := TrafficHour{Start: int64(r.Uvarint()) * hour, Files: r.Uvarint(), Bytes: r.Uvarint()}
	h.Failed.read(r)
	return h
}

// ParseTraffic decodes the traffic between two RSEs from its key and its value.
func ParseTraffic(key, value []byte) (*Traffic, error) {
	source, rest, err := kv.ParseID(key[1:])
	if err != nil {
		return nil, err
	}
	destination, _, err := kv.ParseID(rest)
	if err != nil {
		return nil, err
	}
	t := &Traffic{Link: Link{source, destination}}
	r := kv.NewRecordReader(value, trafficFormat)
	for n := r.Uvarint(); n > 0 && r.Err() == nil; n-- {
		t.Hours = append(t.Hours, readHour(r))
	}
	slices.Reverse(t.Hours)
	for r.Err() == nil && len(r.Rest) > 0 {
		t.Weeks = append(t.Weeks, TrafficWeek{r.Varint(), rse.Tally{Files: r.Uvarint(), Bytes: r.Uvarint()}})
	}
	return t, kv.RecordError(r.Done(), "traffic between", "two RSEs")
}

// AllTraffic returns the traffic between all RSEs, by source and destination.
func AllTraffic(v kv.View) iter.Seq2[*Traffic, error] {
	low := []byte{kv.TableTraffic}
	return kv.Records(v, low, kv.PrefixEnd(low), ParseTraffic)
}

// TrafficChanges collects the successful and failed transfers that a command reports, so that the stored statistics
// of each pair of RSEs are read and written only once. The zero value is ready to use.
type TrafficChanges struct{ tries []linkTries }

// linkTries counts the successful and failed transfers that one command reports from one RSE to another.
type linkTries struct {
	Link
	copied rse.Tally
	failed Failures
}

// Add counts a file that was copied.
func (c *TrafficChanges) Add(link Link, bytes uint64) {
	c.tries = append(c.tries, linkTries{Link: link, copied: rse.Tally{Files: 1, Bytes: bytes}})
}

// Fail counts a copy that has failed.
func (c *TrafficChanges) Fail(link Link, cause command.FailureCause) {
	one := linkTries{Link: link}
	one.failed[cause.Known()]++
	c.tries = append(c.tries, one)
}

// Write adds the collected copies and failures to the totals of the current week and hour.
func (c *TrafficChanges) Write(tx changes.Tx, at kv.Stamp) error {
	slices.SortStableFunc(c.tries, func(a, b linkTries) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Destination, b.Destination))
	})
	for rest := c.tries; len(rest) > 0; {
		sum, n := rest[0], 1
		for ; n < len(rest) && rest[n].Link == sum.Link; n++ {
			sum.copied.Files += rest[n].copied.Files
			sum.copied.Bytes += rest[n].copied.Bytes
			sum.failed.Add(&rest[n].failed)
		}
		rest = rest[n:]
		if err := addTraffic(tx, at.Time, &sum); err != nil {
			return err
		}
	}
	return nil
}

func addTraffic(tx changes.Tx, now int64, tries *linkTries) error {
	key, t := trafficKey(tries.Link), &Traffic{}
	b, found, err := tx.Get(key)
	if err == nil && found {
		t, err = ParseTraffic(key, b)
	}
	if err != nil {
		return err
	}
	if tries.copied.Files > 0 {
		t.addWeek(rse.WeekOf(now), tries.copied)
	}
	t.addHour(now-now%hour, tries)
	tx.Put(key, AppendTraffic(nil, t))
	return nil
}

func (t *Traffic) addWeek(start int64, copied rse.Tally) {
	if n := len(t.Weeks); n == 0 || t.Weeks[n-1].Start != start {
		t.Weeks = append(t.Weeks, TrafficWeek{Start: start})
	}
	last := &t.Weeks[len(t.Weeks)-1]
	last.Files, last.Bytes = last.Files+copied.Files, last.Bytes+copied.Bytes
	t.Weeks = slices.DeleteFunc(t.Weeks, func(w TrafficWeek) bool { return w.Start <= start-TrafficWeeks*rse.Week })
}

func (t *Traffic) addHour(start int64, tries *linkTries) {
	if n := len(t.Hours); n == 0 || t.Hours[n-1].Start != start {
		t.Hours = append(t.Hours, TrafficHour{Start: start})
	}
	last := &t.Hours[len(t.Hours)-1]
	last.Files, last.Bytes = last.Files+tries.copied.Files, last.Bytes+tries.copied.Bytes
	last.Failed.Add(&tries.failed)
	t.Hours = slices.DeleteFunc(t.Hours, func(h TrafficHour) bool { return h.Start <= start-TrafficHours*hour })
}
