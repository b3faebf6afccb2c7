package report

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// MaxWeeks is the number of weeks covered by the recorded histories of storage usage, and so by a growth report.
const MaxWeeks = 52

// Week holds the stored totals at the end of a week.
type Week struct {
	// Start is Monday, 0:00 UTC, in microseconds.
	Start int64
	rse.Tally
	// Complete is false if the week's totals may be too low, because an RSE held files before its usage was first
	// recorded.
	Complete bool
}

// Growth returns the total files and bytes at the end of each recent week, oldest first, summed over usage
// histories (one series of samples per RSE). The last entry is the current week.
func Growth(v kv.View, histories iter.Seq2[[]rse.Sample, error], weeks int) ([]Week, error) {
	_, now, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	all := make([]Week, weeks)
	for i := range all {
		all[i] = Week{Start: rse.WeekOf(now) - int64(weeks-1-i)*rse.Week, Complete: true}
	}
	for samples, err := range histories {
		if err != nil {
			return nil, err
		}
		addHistory(all, samples)
	}
	return all, nil
}

// addHistory adds the usage samples of one RSE, which are in order of time, to the weekly totals. If the first
// sample already shows files, the usage before it is unknown, so the earlier weeks are marked as incomplete.
func addHistory(weeks []Week, samples []rse.Sample) {
	complete := len(samples) == 0 || samples[0].Tally == rse.Tally{}
	var last rse.Tally
	for i := range weeks {
		for len(samples) > 0 && samples[0].Time < weeks[i].Start+rse.Week {
			last, complete = samples[0].Tally, true
			samples = samples[1:]
		}
		weeks[i].Files += last.Files
		weeks[i].Bytes += last.Bytes
		weeks[i].Complete = weeks[i].Complete && complete
	}
}

// HistoriesAt returns the history of stored files and bytes for each of the RSEs.
func HistoriesAt(v kv.View, elements []*rse.RSE) iter.Seq2[[]rse.Sample, error] {
	return func(yield func([]rse.Sample, error) bool) {
		for _, r := range elements {
			if samples, err := rse.CounterHistory(v, r.ID); !yield(samples, err) || err != nil {
				return
			}
		}
	}
}

// HistoriesOf returns the history of an account's locked files and bytes at each of the RSEs.
func HistoriesOf(v kv.View, account uint32, elements []*rse.RSE) iter.Seq2[[]rse.Sample, error] {
	return func(yield func([]rse.Sample, error) bool) {
		for _, r := range elements {
			samples, err := limit.History(v, account, r.ID)
			// Begin with a sample of zero usage. Otherwise Growth would treat the usage before the first recorded
			// sample as unknown, and mark those weeks as incomplete.
			samples = append([]rse.Sample{{}}, samples...)
			if !yield(samples, err) || err != nil {
				return
			}
		}
	}
}
