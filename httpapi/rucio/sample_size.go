package rucio

import (
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// SampleSize reads the number of files to choose at random. It may be a JSON string, and must not exceed limit.
func SampleSize(fields Object, key string, limit int) (int, error) {
	if !fields.Has(key) {
		return 0, nil
	}
	n, err := strconv.ParseUint(strings.Trim(string(fields[key]), `"`), 10, 31)
	if err != nil {
		return 0, command.Errorf(command.CodeInvalidValue,
			"'%s' must be a non-negative integer, not %s", key, Abridge(fields[key]))
	}
	if n > uint64(limit) { //nolint:gosec // a limit is positive
		return 0, command.Errorf(command.CodeTooManyItems, "'%s' is more than %d files (--max-items)", key, limit)
	}
	return int(n), nil
}
