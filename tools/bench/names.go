package bench

import (
	"crypto/rand"
	"encoding/hex"
	"strconv"
)

const (
	scope     = "bench"
	runLength = 8 // length of a benchmark run's random id, in hexadecimal digits
)

// newRun returns a random id for a run. It is part of each name, so that a server can be measured many times.
func newRun() string {
	var b [runLength / 2]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// appendName appends a file name of a realistic length, about 60 characters. series keeps the names of concurrent
// clients apart: files that the benchmark creates before it measures have series 0, and each client registers
// files in a series of its own.
func appendName(b []byte, run string, series, i int) []byte {
	b = append(b, "mc26_14TeV."...)
	b = append(b, run...)
	b = append(b, ".AOD.merge."...)
	b = appendPadded(b, series, 5)
	b = append(b, "._"...)
	b = appendPadded(b, i, 10)
	return append(b, ".pool.root.1"...)
}

// appendUnorderedName appends a new name that begins with 128 random bits, as a UUID or a hash does. It is as long as
// the names of appendName.
func appendUnorderedName(b []byte, run string) []byte {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails

	b = append(hex.AppendEncode(b, id[:]), '.')
	b = append(b, run...)
	return append(b, ".merge.pool.root.1"...)
}

// appendDataset appends the name of a dataset.
func appendDataset(b []byte, run string, i int) []byte {
	b = append(b, "mc26_14TeV."...)
	b = append(b, run...)
	b = append(b, ".AOD.dataset."...)
	return appendPadded(b, i, 8)
}

// appendRSE appends the name of a storage element. All runs use the same names.
func appendRSE(b []byte, i int) []byte {
	return appendPadded(append(b, "BENCH_"...), i, 4)
}

// appendPadded appends a number that is not negative with leading zeros.
func appendPadded(b []byte, n, width int) []byte {
	digits := 1
	for limit := 10; n >= limit && digits < 19; limit *= 10 {
		digits++
	}
	for ; digits < width; digits++ {
		b = append(b, '0')
	}
	return strconv.AppendInt(b, int64(n), 10)
}
