package rse

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	// sampleInterval is the time between two samples in a history of storage usage, in microseconds.
	sampleInterval = 24 * 3600 * 1_000_000
	// maxSamples is the maximum number of daily samples in a history of storage usage. All samples are stored in
	// one record, which is rewritten once per day.
	maxSamples = 366
)

// Sample is one point of a usage history: the files and bytes at a log time in microseconds.
type Sample struct {
	Time int64
	Tally
}

const samplesFormat = 1

// AppendSamples encodes a history of storage usage and appends it to b. ParseSamples decodes it.
func AppendSamples(b []byte, samples []Sample) []byte {
	b = append(b, samplesFormat)
	for _, s := range samples {
		b = binary.AppendVarint(b, s.Time)
		b = binary.AppendUvarint(binary.AppendUvarint(b, s.Files), s.Bytes)
	}
	return b
}

// ParseSamples decodes a stored history of storage usage: the numbers of files and bytes over time.
func ParseSamples(b []byte) (samples []Sample, err error) {
	r := kv.NewRecordReader(b, samplesFormat)
	for r.Err() == nil && len(r.Rest) > 0 {
		samples = append(samples, Sample{r.Varint(), Tally{Files: r.Uvarint(), Bytes: r.Uvarint()}})
	}
	return samples, kv.RecordError(r.Done(), "history of", "a usage")
}

// GetSamples returns the history of storage usage that is stored under a key, the oldest sample first.
func GetSamples(v kv.View, key []byte) ([]Sample, error) {
	b, found, err := v.Get(key)
	if err != nil || !found {
		return nil, err
	}
	return ParseSamples(b)
}

// AddSample appends last, the usage before the current command, to the history under key if the command runs on
// a later day than last. It does nothing if last.Time is 0, which means that there was no usage yet.
func AddSample(tx changes.Tx, at kv.Stamp, key []byte, last Sample) error {
	if last.Time == 0 || last.Time/sampleInterval == at.Time/sampleInterval {
		return nil
	}
	return appendSample(tx, key, last)
}

func appendSample(tx changes.Tx, key []byte, s Sample) error {
	samples, err := GetSamples(tx, key)
	if err != nil {
		return err
	}
	samples = append(samples, s)
	tx.Put(key, AppendSamples(nil, samples[max(0, len(samples)-maxSamples):]))
	return nil
}

// Week is a week in microseconds.
const Week = 7 * 24 * 3600 * 1_000_000

// mondayShift is three days in microseconds. Unix time starts on a Thursday, so adding this shift makes weeks start
// on Monday.
const mondayShift = 3 * 24 * 3600 * 1_000_000

// WeekOf returns when the week of a time began, on Monday at 0:00 UTC. Both are in microseconds.
func WeekOf(time int64) int64 { return time - (time+mondayShift)%Week }
