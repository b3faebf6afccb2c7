package kv

import "iter"

// List returns the records whose keys begin with prefix as parse decodes them, in ascending order of key.
func List[T any](v View, prefix []byte, parse func(key, value []byte) (T, error)) ([]T, error) {
	return Collect(Records(v, prefix, PrefixEnd(prefix), parse))
}

// Rows returns an iterator over the rows that query passes to yield. An error of query comes once, as the
// last pair. yield returns false when the loop has ended; query should then return.
func Rows[T any](query func(yield func(T) bool) error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		more := true
		err := query(func(row T) bool {
			more = more && yield(row, nil)
			return more
		})
		if err != nil && more {
			var none T
			yield(none, err)
		}
	}
}

// Collect returns all rows of an iterator, or its error. The rows must stay valid after the next iteration.
func Collect[T any](rows iter.Seq2[T, error]) ([]T, error) {
	var all []T
	for row, err := range rows {
		if err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, nil
}

// HasPrefix reports whether there is any key with a prefix.
func HasPrefix(v View, prefix []byte) (found bool, err error) {
	err = v.Scan(prefix, PrefixEnd(prefix), func([]byte, []byte) (bool, error) {
		found = true
		return false, nil
	})
	return found, err
}

// Records returns the records in [low, high) as parse decodes them, in ascending order of key. The result of
// parse may alias key and value only if it is not used after the next iteration.
func Records[T any](v View, low, high []byte, parse func(key, value []byte) (T, error)) iter.Seq2[T, error] {
	return Rows(func(yield func(T) bool) error {
		return v.Scan(low, high, func(key, value []byte) (bool, error) {
			row, err := parse(key, value)
			return err == nil && yield(row), err
		})
	})
}
