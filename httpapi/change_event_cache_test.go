package httpapi

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/changes"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// newCrowdedServer returns a server with followers that have caught up, and room for more.
func newCrowdedServer(t *testing.T, followers int) (ts *testServer, base string, feeds []*feed) {
	t.Helper()
	ts = newReplicaServer(t, func(c *Config) { c.Changes.Readers = 1000 })
	base = ts.Start()
	for range followers {
		f := follow(t, base, "")
		require.Equal(t, "heartbeat", f.next()["kind"])
		feeds = append(feeds, f)
	}
	return ts, base, feeds
}

// eventLines returns the lines of a feed up to the first that contains a text, without heartbeats.
func eventLines(f *feed, last string) (lines []string) {
	f.t.Helper()
	id := ""
	for len(lines) == 0 || !strings.Contains(lines[len(lines)-1], last) {
		line, err := f.lines.ReadString('\n')
		require.NoError(f.t, err)
		if strings.HasPrefix(line, "id: ") {
			id = line
		} else if line != "\n" && !strings.Contains(line, `"kind":"heartbeat"`) {
			lines = append(lines, id+line)
		}
	}
	return lines
}

func manyNames(prefix string, count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf("%s%06d", prefix, i))
	}
	return names
}

// Followers that share the window get the same bytes as a reader of the store, whatever their filter and format.
func TestSharedFollowersGetWhatTheStoreHas(t *testing.T) {
	ts, base, _ := newCrowdedServer(t, changes.SharingReaders)
	_, from := ts.present("")
	accept := map[string]string{"": "*/*", "&kind=replica": typeEvents, "&scope=s&kind=did": "*/*", "&name=last": "*/*"}
	feeds := map[string]*feed{}
	for query, format := range accept {
		feeds[query] = follow(t, base, fmt.Sprintf("?since=%d%s", from, query), apitest.Header("Accept", format))
	}
	ts.register("first")
	ts.register(manyNames("several", 1000)...)
	ts.register(manyNames("beyond", changes.WindowEvents/2+1)...)
	ts.register("last")
	for query, format := range accept {
		stored := follow(t, base, fmt.Sprintf("?follow=false&since=%d%s", from, query), apitest.Header("Accept", format))
		require.Equal(t, eventLines(stored, `"last"`), eventLines(feeds[query], `"last"`), query)
	}
}

// A follower evaluates its expression again when the shared window has a change of an RSE.
func TestSharedFollowerSeesChangesOfRSEs(t *testing.T) {
	ts, base, _ := newCrowdedServer(t, changes.SharingReaders)
	f := follow(t, base, "?kind=replica&rse_expression=tier%3D1")
	require.Equal(t, "heartbeat", f.next()["kind"])
	ts.Do("POST", "/rses/ONE/attr/tier", `{"value": "1"}`).Want(t, 201, "")
	ts.register("after")
	require.Len(t, eventLines(f, `"after"`), 1)
}

// The window does not hide a gap that trimming has made.
func TestTrimOvertakesSharedFollowers(t *testing.T) {
	ts, _, feeds := newCrowdedServer(t, changes.SharingReaders)
	ts.Store.Mu.Lock()
	ts.Store.Tx.Trim(ts.Store.Revision + 10)
	ts.Store.Revision += 10
	ts.Store.Mu.Unlock()
	ts.register("after")
	for _, f := range feeds {
		_, err := io.ReadAll(f.lines)
		require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	}
}

func TestOnlyTheFirstFollowersGetCompression(t *testing.T) {
	const compressedReaders = 64
	_, base, _ := newCrowdedServer(t, compressedReaders-1)
	gzip := apitest.Header("Accept-Encoding", "gzip")
	require.Equal(t, "gzip", follow(t, base, "", gzip).response.Header.Get("Content-Encoding"))
	late := follow(t, base, "", gzip)
	require.Empty(t, late.response.Header.Get("Content-Encoding"))
	require.Equal(t, "heartbeat", late.next()["kind"])
}
