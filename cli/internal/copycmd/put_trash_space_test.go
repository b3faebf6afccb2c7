package copycmd

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cli"
)

func TestPutStopsBeforeAnAccountsTrashFillsTheStorage(t *testing.T) {
	o := newOutputs(t).asApplication() // with a quota of 10 bytes
	var free, used atomic.Int64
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
