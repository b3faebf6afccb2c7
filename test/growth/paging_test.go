package growth

import (
	"bytes"
	"io"
	"net/http"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// listsOfAnRSE have at least one line for each padding record.
var listsOfAnRSE = []string{
	"/dumps/replicas?rse_expression=DISK&", "/replicas/rse/DISK?", "/locks/DISK?did_type=dataset&", "/rules?rse=DISK&", "/rules?may_use=DISK&",
	"/trash?rse_expression=DISK&", "/replicas/quarantine?rse=DISK&",
}

// checkPagesContinue checks that a list costs about as much in many pages as in one. It would cost ten times as much or
// more if each page started at the beginning.
func (w *readWorld) checkPagesContinue() {
	for _, list := range listsOfAnRSE {
		lines, whole := w.readPages(list + "page_size=10000")
		pagedLines, paged := w.readPages(list + "page_size=20")
		w.t.Logf("%5d %5d %s", whole, paged, list)
		require.GreaterOrEqual(w.t, lines, firstPadding+morePadding, list)
		require.Equal(w.t, lines, pagedLines, list)
		if paged > 3*whole {
			w.t.Errorf("GROWTH %s reads %d keys in pages, and %d at once", list, paged, whole)
		}
	}
}

// readPages reads all pages of a list. It returns the number of lines, and of the keys that the node has read.
func (w *readWorld) readPages(target string) (lines, keys int) {
	before := w.keysRead()
	for after := ""; ; {
		sent, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, w.base+target+after, nil)
		require.NoError(w.t, err)
		sent.Header.Set("X-Rucio-Auth-Token", w.tokens["root"])
		response, err := w.web.Do(sent)
		require.NoError(w.t, err)
		page, err := io.ReadAll(response.Body)
		require.NoError(w.t, err)
		require.NoError(w.t, response.Body.Close())
		require.Equal(w.t, http.StatusOK, response.StatusCode, "%s: %s", target, page)
		lines += bytes.Count(page, []byte{'\n'})
		next := response.Header.Get(edge.HeaderNext)
		if after = "&after=" + next; next == "" {
			return lines, w.keysRead() - before
		}
	}
}
