package httpapi

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	passedTombstone = `"tombstone": "2020-01-01T00:00:00"`
	farTombstone    = `"tombstone": "2099-01-01T00:00:00"`
)

// After a success, the caller would count on the file until the later time, and a mover would take it earlier.
func TestRegistrationCannotAskForALaterTombstone(t *testing.T) {
	ts := newWriteServer(t)
	before := ts.described("f")

	for _, query := range []string{"", "?versions=true"} {
		refusal := ts.write("POST", query, "MAIN", "f", storedFile, farTombstone).Want(t, 409, "UnsupportedOperation")
		assert.Contains(t, refusal.Body.String(), "send PUT /replicas/tombstone")
	}

	withNewFile := `{"rse": "MAIN", "files": [{"scope": "app", "name": "a", "bytes": 1, "pfn": "davs://main.example:443/d/app/a"},
		{"scope": "app", "name": "f", ` + storedFile + `, ` + farTombstone + `}]}`
	ts.Do("POST", "/replicas", withNewFile).Want(t, 409, "UnsupportedOperation")

	require.Equal(t, before, ts.described("f"))
	require.Empty(t, ts.described("a"))
}

func TestRegistrationSucceedsIfTheFileLivesAsLongAsAsked(t *testing.T) {
	const facts = `"bytes": 5, "md5": "` + storedMD5 + `"`
	ts := newWriteServer(t)
	ts.copyTo("ONE")
	before := ts.described("f")

	ts.write("POST", "", "MAIN", "f", storedFile).Want(t, 201, "")
	ts.write("POST", "", "MAIN", "f", storedFile, passedTombstone).Want(t, 201, "")
	ts.write("POST", "", "MAIN", "f", facts, `"pfn": "`+storedURL+`"`).Want(t, 201, "")
	ts.write("POST", "", "ONE", "f", facts, farTombstone).Want(t, 201, "")

	require.Equal(t, before, ts.described("f"))
}

// A mover may destroy such a copy at any time, without a trash entry.
func TestKeepCopiesCountsNoTombstonedCopyOfACache(t *testing.T) {
	for _, c := range []struct {
		keepsLastCopies, tombstone string
		status                     int
	}{
		{"false", passedTombstone, 412},
		{"false", farTombstone, 412},
		{"false", "", 200},
		{"true", passedTombstone, 200},
		{"", passedTombstone, 200},
	} {
		ts := newWriteServer(t)
		if c.keepsLastCopies != "" {
			ts.Do("POST", "/rses/ONE/attr/keep_last_copies", `{"value": `+c.keepsLastCopies+`}`).Want(t, 201, "")
		}
		ts.write("POST", "", "ONE", "f", `"bytes": 5, "md5": "`+storedMD5+`"`, c.tombstone).Want(t, 201, "")

		got := ts.write("DELETE", "?keep_copies=1", "MAIN", "f")
		require.Equal(t, c.status, got.Code, "%v: %s", c, got.Body)
		if c.status == 412 {
			assert.Contains(t, got.Body.String(), "PUT /replicas/tombstone")
			ts.write("DELETE", "?keep_copies=1", "ONE", "f").Want(t, 200, "")
		}
	}
}

// A member of the previous release accepts both writes, so this one must do so until the level has risen.
func TestTombstonesRefuseNothingNewAtLevel20(t *testing.T) {
	for level, want := range map[uint32][2]int{kv.Level20: {201, 200}, kv.Level21: {409, 412}} {
		ts := newQueryServer(t, true, level)
		ts.Do("POST", "/rses/CACHE", "").Want(t, 201, "")
		ts.Command(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "CACHE", Key: "keep_last_copies", Value: "false"})
		at := func(element, keys string) string {
			return `{"rse": "` + element + `", "files": [{"scope": "s", "name": "g", "bytes": 5` + keys + `}]}`
		}
		ts.Do("POST", "/replicas", at("STORE", "")).Want(t, 201, "")
		ts.Do("POST", "/replicas", at("CACHE", ", "+passedTombstone)).Want(t, 201, "")

		assert.Equal(t, want[0], ts.Do("POST", "/replicas", at("CACHE", ", "+farTombstone)).Code, level)
		assert.Equal(t, want[1], ts.Do("DELETE", "/replicas?keep_copies=1", at("STORE", "")).Code, level)
	}
}
