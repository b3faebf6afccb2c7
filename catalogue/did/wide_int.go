package did

import (
	"math"
	"math/bits"
)

// WideInt is a signed integer of 128 bits, so that sums of 64-bit numbers do not overflow.
type WideInt struct {
	high int64
	rest uint64
}

// Add adds a number.
func (w *WideInt) Add(n int64) {
	var carry uint64
	w.rest, carry = bits.Add64(w.rest, uint64(n), 0)
	w.high += n>>63 + int64(carry)
}

// Subtract subtracts a number.
func (w *WideInt) Subtract(n int64) {
	var borrow uint64
	w.rest, borrow = bits.Sub64(w.rest, uint64(n), 0)
	w.high -= n>>63 + int64(borrow)
}

// IsZero reports whether w is 0.
func (w WideInt) IsZero() bool { return w == WideInt{} }

// Fits reports whether w fits into an int64.
func (w WideInt) Fits() bool { return w.high == w.Low()>>63 }

// Low returns the low 64 bits of w. They equal its value if that fits into an int64.
func (w WideInt) Low() int64 { return int64(w.rest) }

// clampToInt64 returns w as an int64, or the largest or smallest int64 if w is out of range.
func (w WideInt) clampToInt64() int64 {
	switch {
	case w.Fits():
		return w.Low()
	case w.high < 0:
		return math.MinInt64
	default:
		return math.MaxInt64
	}
}
