package httpapi

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestChangesSinceATime(t *testing.T) {
	ts := newReplicaServer(t)
	ts.register("one")
	_, first := ts.present("since=0")
	ts.register("two")
	later, last := ts.present("since=" + strconv.FormatUint(first, 10))
	at, err := time.Parse(time.RFC3339, later[0]["time"].(string))
	require.NoError(t, err)
	since := func(offset time.Duration) string { return "since=" + at.Add(offset).Format(time.RFC3339Nano) }

	all, _ := ts.present("since=0")
	for query, want := range map[string][]map[string]any{"since=1969-01-01": all, since(0): later, since(time.Microsecond): {}, since(time.Hour): {}} {
		events, end := ts.present(query)
		require.Equal(t, want, events, query)
		require.Equal(t, last, end, query)
	}

	// This store does not keep the time of the trimmed events, like a cluster below feature level 20.
	ts.Store.Tx.Trim(first)
	gone := ts.Do("GET", "/changes?follow=false&"+since(-time.Hour), "").Want(t, 410, "ChangesGone").Value(t).(map[string]any)
	require.EqualValues(t, first, gone["oldest"])
	ts.present(since(time.Microsecond))
}
