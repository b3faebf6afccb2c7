package console

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestWithdrawnFileNeedsAttentionAfterAnHour(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	entry := func(name string, age time.Duration, withdrawn bool) client.TrashEntry {
		reason := "run dapple trash restore --wait 'lab:" + name + "'"
		return client.TrashEntry{Scope: "lab", Name: name, Reason: reason, Withdrawn: withdrawn, DeletedAt: now.Add(-age).Format(time.RFC1123)}
	}
	found := withdrawnConcerns([]client.TrashEntry{
		entry("deleted", 3*time.Hour, false), entry("a file", 2*time.Hour, true), entry("a file", 61*time.Minute, true), entry("recent", 59*time.Minute, true),
	}, now)

	require.Len(t, found, 1)
	require.Equal(t, "lab:a file", found[0].Where)
	require.Contains(t, found[0].Why, "dapple trash restore --wait 'lab:a file'")
}

func TestWithdrawnFileShowsTheCommandOfItsEntry(t *testing.T) {
	const advice = "run dapple trash restore --replace 7"
	found := withdrawnConcerns([]client.TrashEntry{{ID: 7, Scope: "lab", Name: "f", Withdrawn: true, Reason: advice}}, time.Now())

	require.Len(t, found, 1)
	require.Contains(t, found[0].Why, advice)
	require.NotContains(t, found[0].Why, "--wait")
}
