package copycmd

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// reportSpace lets the server of FREE report the bytes that the results hold.
func (o outputs) reportSpace() (free, used *atomic.Int64) {
	free, used = new(atomic.Int64), new(atomic.Int64)
	o.server.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != "PROPFIND" || strings.TrimSuffix(r.URL.Path, "/") != "/free" {
			return false
		}
		w.WriteHeader(http.StatusMultiStatus)
		fmt.Fprintf(w, `<multistatus xmlns="DAV:"><response><href>/free/</href><propstat><prop><resourcetype><collection/></resourcetype>`+
			`<quota-available-bytes>%d</quota-available-bytes><quota-used-bytes>%d</quota-used-bytes></prop>`+
			`<status>HTTP/1.1 200 OK</status></propstat></response></multistatus>`, free.Load(), used.Load())
		return true
	})
	return free, used
}

func TestPutStopsBeforeAnAccountsTrashFillsTheStorage(t *testing.T) {
	o := newOutputs(t).asApplication() // with a quota of 10 bytes
	free, used := o.reportSpace()
	put := func(code, round int, freeBytes, usedBytes int64) string {
		t.Helper()
		free.Store(freeBytes)
		used.Store(usedBytes)
		said := o.put(code, fmt.Sprint("round ", round), "app:all", "--replace")
		stored, _ := filepath.Glob(o.server.disk + "/free/app/out.*")
		require.Equal(t, code == 0, len(stored) == round+1)
		return said
	}
	for round := range 3 { // the storage is short of space, but the trash is within the quota
		put(0, round, 8, 92)
	}
	require.Contains(t, put(cli.ExitDenied, 3, 8, 92), "the trash of app there exceeds its quota")
	require.Contains(t, put(0, 2, 8, 92), "1 already there")
	put(0, 3, 20, 80)  // over a tenth stays free
	put(0, 4, 40, 960) // more space is left than the trash takes
}

func TestPutListsTheTrashAtMostOnce(t *testing.T) {
	testrun.Slow(t)
	o := newOutputs(t).asApplication()
	require.NoError(t, o.SetAccountLimit(t.Context(), "app", "FREE", 4000))
	free, used := o.reportSpace()
	used.Store(1e6)
	free.Store(100)

	var lists atomic.Int64
	var hidesTotal atomic.Bool // as from a confined account
	counted := o.through(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/trash" {
			lists.Add(1)
		}
		if r.URL.Path != "/trash/usage" || !hidesTotal.Load() {
			return false
		}
		http.Error(w, "hidden", http.StatusForbidden)
		return true
	})
	// Metadata of this size ends a batch after five files, so each run has three batches of 1,000 bytes.
	meta := "a=" + strings.Repeat("x", batchMetaBytes/5)
	put := func(code, round int, wantedLists int64, wantedStored int) string {
		t.Helper()
		all := tree{}
		for i := range 15 {
			all[fmt.Sprint("file", i)] = strings.Repeat(fmt.Sprint(round), 200)
		}
		lists.Store(0)
		said := counted.dapple(code, "put", all.write(t, t.TempDir()), "app:all", "--replace", "--meta", meta)
		stored, _ := filepath.Glob(o.server.disk + "/free/app/file*")
		require.Len(t, stored, wantedStored, said)
		require.Equal(t, wantedLists, lists.Load())
		return said
	}

	put(0, 0, 0, 15)
	hidesTotal.Store(true)
	put(0, 1, 1, 30)
	// The trash has 3,000 bytes, and exceeds the quota after two more batches.
	require.Contains(t, put(cli.ExitDenied, 2, 1, 40), "wait until the trash expires")

	hidesTotal.Store(false)
	require.NoError(t, o.SetRSEAttribute(t.Context(), "FREE", client.AttributeKeepLastCopies, true))
	said := put(cli.ExitDenied, 3, 1, 40)
	require.Contains(t, said, "last copies never expire there")
	require.NotContains(t, said, "dapple trash empty")
	require.NotContains(t, said, "wait until")
}

func TestPutNamesTheTrashEntryThatIsInTheWay(t *testing.T) {
	o := newOutputs(t)
	o.put(0, "one", "lab:all", "--rse", "FREE")
	o.put(0, "two", "lab:all", "--rse", "FREE", "--replace")
	o.endRules(named("all"), "root")
	o.evict()
	entries, err := client.Collect(o.ListTrash(t.Context(), client.TrashQuery{Scope: "lab", Name: "out.csv"}))
	require.NoError(t, err)
	require.NotEmpty(t, entries)

	said := o.put(cli.ExitConflict, "three", "lab:all", "--rse", "FREE")
	require.Contains(t, said, fmt.Sprint("dapple trash empty ", entries[0].ID))
	tree{"out.csv": "one"}.requireOnDisk(t, o.server.disk+"/free/lab")
}
