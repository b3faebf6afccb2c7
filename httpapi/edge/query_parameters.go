package edge

import (
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// The query parameters that set the consistency level of a read.
const (
	QueryLevel    = "consistency"
	QueryMaxStale = "max_stale"
)

// GetQuery returns the first value of a query parameter, and false if it is missing.
func (req *Request) GetQuery(key string) (string, bool) {
	value, given := req.peekQuery(key)
	if given {
		req.useQuery(key)
	}
	return value, given
}

// QueryArray returns all values of a query parameter.
func (req *Request) QueryArray(key string) []string {
	values := req.queryValues(key)
	if values != nil {
		req.setUsed(key, len(values))
	}
	return values
}

// peekQuery is GetQuery for a parameter that the handler may still ignore.
func (req *Request) peekQuery(key string) (string, bool) {
	if values := req.queryValues(key); values != nil {
		return values[0], true
	}
	return "", false
}

// queryValues returns the values of a query parameter.
func (req *Request) queryValues(key string) []string {
	req.parseQuery()
	return req.query[key]
}

// parseQuery sets req.query once. It allocates nothing for a request without a query.
func (req *Request) parseQuery() {
	if req.query == nil && req.Request.URL.RawQuery != "" {
		req.query = req.Request.URL.Query()
	}
}

// Query returns a query parameter, or "" if it is missing.
func (req *Request) Query(key string) string { return req.DefaultQuery(key, "") }

// DefaultQuery returns a query parameter, or the value missing if the request lacks the parameter.
func (req *Request) DefaultQuery(key, missing string) string {
	if value, given := req.GetQuery(key); given {
		return value
	}
	return missing
}

// QueryUint returns a query parameter that is a number from 0 to limit, or 0 if it is missing.
func (req *Request) QueryUint(key string, limit uint64) (uint64, error) {
	text := req.Query(key)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n > limit {
		return 0, command.Errorf(command.CodeInvalidValue, "'%s' must be a number from 0 to %d", key, limit)
	}
	return n, nil
}

// QueryFlag returns a boolean query parameter. It is true if it has no value, and false if it is
// missing.
func (req *Request) QueryFlag(key string) (bool, error) {
	if text, given := req.GetQuery(key); given && text == "" {
		return true, nil
	}
	return req.QueryBool(key)
}

// QueryBool returns a boolean query parameter, or false if it is missing.
func (req *Request) QueryBool(key string) (bool, error) {
	text, given := req.GetQuery(key)
	switch strings.ToLower(text) {
	case "true", "1":
		return true, nil
	case "false", "0":
		return false, nil
	}
	if !given {
		return false, nil
	}
	return false, rucio.NotBool(key, text)
}

// QueryTime returns a query parameter that is a time, in microseconds since 1970, or 0 if it is
// missing or empty.
func (req *Request) QueryTime(key string) (int64, error) {
	text := req.Query(key)
	if text == "" {
		return 0, nil
	}
	return rucio.ParseTime(key, text)
}

// QueryCount returns a query parameter that is a non-negative integer, or the value absent if the
// parameter is missing or empty.
func (req *Request) QueryCount(key string, absent int) (int, error) {
	text := req.Query(key)
	if text == "" {
		return absent, nil
	}
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, command.Errorf(command.CodeInvalidValue, "'%s' must be a non-negative integer, not '%.64s'", key, text)
	}
	return int(n), nil
}

// DID returns the scope and the name in the path, decoded.
func (req *Request) DID() (scope, name string) { return req.Param("scope"), req.Param("name") }
