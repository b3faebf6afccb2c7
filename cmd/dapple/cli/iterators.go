package cli

import (
	"cmp"
	"iter"
	"math"
	"slices"
)

// AtMost truncates a list after limit items. 0 means no limit.
func AtMost[T any](items iter.Seq2[T, error], limit int) iter.Seq2[T, error] {
	if limit <= 0 {
		return items
	}
	return func(yield func(T, error) bool) {
		left := limit
		for item, err := range items {
			left--
			if !yield(item, err) || left == 0 {
				return
			}
		}
	}
}

// Each returns an iterator over a slice that never yields an error.
func Each[T any](items []T) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for _, item := range items {
			if !yield(item, nil) {
				return
			}
		}
	}
}

// KeepLargest returns the n items with the most bytes, largest first, and the number of all items.
// If n is 0, it returns all items. It holds at most 2n items in memory.
func KeepLargest[T any](items iter.Seq2[T, error], n int, bytes func(T) uint64) (kept []T, all int, err error) {
	if n <= 0 {
		n = math.MaxInt / 2
	}
	trim := func() {
		slices.SortStableFunc(kept, func(a, b T) int { return cmp.Compare(bytes(b), bytes(a)) })
		kept = kept[:min(n, len(kept))]
	}
	for item, err := range items {
		if err != nil {
			return nil, all, err
		}
		all++
		if kept = append(kept, item); len(kept) >= 2*n {
			trim()
		}
	}
	trim()
	return kept, all, nil
}

// FilterItems yields the items for which wanted returns true, and all errors.
func FilterItems[T any](items iter.Seq2[T, error], wanted func(*T) bool) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for item, err := range items {
			if (err != nil || wanted(&item)) && !yield(item, err) {
				return
			}
		}
	}
}
