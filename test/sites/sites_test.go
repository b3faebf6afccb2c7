package sites

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// Three sites look after themselves: the test damages their storage behind their backs, and then only waits.
func TestThreeSites(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs real movers")
	}
	w, n := newWorld(t), numberOfFiles(t)
	local, web, store := w.sites[0], w.sites[1], w.sites[2]
	old := w.upload("old", n/3, store)
	cache := w.collect("cache", old, 1, store.rse)
	w.files = w.upload("file", n, w.sites...)
	w.collect(kept, w.files, 2, "FOLDER|WEB|BUCKET")
	w.startMovers()
	w.waitCopies("new files")

	damaged := 0
	for i, name := range w.files[:min(n, 60)] { // of each site some
		s := w.sites[i%len(w.sites)]
		if content, found := s.disk.read(t, path(name.Name)); found {
			s.disk.write(t, path(name.Name), "X"+content[1:])
			damaged++
		}
	}
	require.GreaterOrEqual(t, damaged, 20)
	w.waitCopies("one byte of some files changed")

	for _, name := range local.disk.names(t) {
		if name != ".dapple-trash/marker" { // without it, the site would be away until an operator marks it
			local.disk.remove(t, name)
		}
	}
	more := w.upload("more", n/10, local, web) // the site works again, and gets new files
	w.files = append(w.files, more...)
	w.attach(kept, more)
	w.waitCopies("a site was wiped")

	var now time.Duration
	require.NoError(t, w.UpdateRule(t.Context(), cache, client.RuleUpdate{Lifetime: &now}))
	w.fill(store, old)
	w.waitCopies("a site was full")
}

// fill lets a site have no space for half of the files that no rule locks, and waits until that many are gone.
func (w *world) fill(s *site, cached []client.DIDName) {
	w.t.Helper()
	ctx, each, used := w.t.Context(), len(contentOf(cached[0].Name)), int64(0)
	for usage, err := range w.RSEUsage(ctx, s.rse) {
		require.NoError(w.t, err)
		if usage.Source == "rucio" {
			used = int64(*usage.Used)
		}
	}
	missing := len(cached) / 2
	require.NoError(w.t, w.SetRSEAttribute(ctx, s.rse, client.AttributeKeepLastCopies, false)) // the cached files have no other copy
	require.NoError(w.t, w.SetRSELimit(ctx, s.rse, "MaxSpaceAvailable", used))
	require.NoError(w.t, w.SetRSELimit(ctx, s.rse, "MinFreeSpace", int64(missing*each)))
	left := func() int {
		return len(slices.DeleteFunc(slices.Clone(cached), func(f client.DIDName) bool {
			_, found := s.disk.read(w.t, path(f.Name))
			return !found
		}))
	}
	require.EventuallyWithT(w.t, func(c *assert.CollectT) { assert.LessOrEqual(c, left(), len(cached)-missing) }, w.patience(), 200*time.Millisecond)
	require.Equal(w.t, len(cached)-missing, left(), "no more than needed")
}
