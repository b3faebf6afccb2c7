package changes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func TestLogReusesOnlySmallBuffers(t *testing.T) {
	kept := func(events int) int {
		var log Log
		log.Begin()
		for range events {
			log.Note(kv.Stamp{}, &Change{Kind: ReplicaAdded, Key: "note", Value: strings.Repeat("x", 800)})
		}
		log.Record(kv.Stamp{}, 1, 0)
		log.Begin()
		return cap(log.events) + cap(log.record)
	}
	require.Positive(t, kept(100))
	require.Zero(t, kept(10_000))
}
