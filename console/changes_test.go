package console_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The history of a DID shows what is kept, also once the older part of the feed was trimmed.
func TestHistoryOfATrimmedFeed(t *testing.T) {
	base := testcluster.Start(t, 1, func(cfg *node.Config) {
		cfg.ChangesMaxBytes, cfg.ChangesTrimInterval = 10_000, 10*time.Millisecond
	}).URLs()[0]
	root, err := client.New(client.Config{URLs: []string{base}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(root.Close)
	require.NoError(t, root.AddScope(t.Context(), "root", "s"))
	require.NoError(t, root.AddRSE(t.Context(), "DISK", client.RSESettings{}))
	v := newVisitor(t, base)
	v.logIn("")
	gone := func() bool {
		for _, err := range root.Changes(t.Context(), client.ChangeQuery{Since: 1, Present: true}) {
			return errors.Is(err, client.ErrChangesGone)
		}
		return false
	}
	for i := 0; i < 1000 && !gone(); i++ {
		require.NoError(t, root.AddReplicas(t.Context(), "DISK", []client.NewFile{{Scope: "s", Name: fmt.Sprintf("%0200d", i), Bytes: 1}}))
	}
	require.NoError(t, root.AddReplicas(t.Context(), "DISK", []client.NewFile{{Scope: "s", Name: "fresh", Bytes: 1}}))
	status, page, _ := v.get("/ui/timelines/s/fresh")
	require.Equal(t, 200, status, page)
	require.Contains(t, page, "added as available")
	status, page, _ = v.get("/ui/changes/next")
	require.Equal(t, 200, status, page)
	require.Contains(t, page, "s:fresh", "the live changes also begin with what is kept")
}

// A page of live changes that fell far behind shows the latest.
func TestLiveChangesThatFellBehind(t *testing.T) {
	testrun.Slow(t)
	base, root := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("")
	long := strings.Repeat("x", 50_000)
	var datasets []client.NewDID
	for i := range 350 {
		datasets = append(datasets, client.NewDID{Scope: "s", Name: fmt.Sprintf("d%03d", i), Type: "DATASET"})
	}
	require.NoError(t, root.AddDIDs(t.Context(), datasets))
	for _, d := range datasets {
		require.NoError(t, root.SetMetadata(t.Context(), client.DIDName{Scope: d.Scope, Name: d.Name}, map[string]any{"note": long}))
	}
	status, page, _ := v.get("/ui/changes/next?since=10")
	require.Equal(t, 200, status, page[:min(len(page), 300)])
	require.Contains(t, page, "s:d349")
	require.Contains(t, page, "earlier changes are not shown")
}
