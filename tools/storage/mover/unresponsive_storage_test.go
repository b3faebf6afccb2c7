package mover

import (
	"io"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// copyOf is a copy of the file "content" from sources, which have the names of their PFNs.
func copyOf(to string, sources ...string) *copyJob {
	job := &copyJob{CopyJob: client.CopyJob{DeletionJob: lastCopyAt(to).DeletionJob}, leased: time.Now()}
	job.RSE = "TO"
	for _, pfn := range sources {
		job.Sources = append(job.Sources, client.Source{RSE: pfn, PFNs: []string{pfn}})
	}
	return job
}

// hang reads a file, or is asked for one, and never answers. Nor does it answer questions about files.
func hang(_ http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodPut && r.Method != http.MethodHead {
		return false
	}
	_, _ = io.Copy(io.Discard, r.Body) // else it does not notice that the client leaves
	<-r.Context().Done()
	return true
}

// A destination that does not answer is tried once, and not from each source. A source that does not answer is no reason to
// leave the destination alone.
func TestCopiesWithoutAnswer(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	m, folder, _ := newDeleter(t)
	m.cfg.NoThirdParty = true
	good, silent := teststorage.Start(t, teststorage.Kind{}), teststorage.Start(t, teststorage.Kind{Answer: hang})
	good.Put("/d/f", "content")
	local := "file://localhost" + filepath.Join(folder, "d", "copy")

	m.cfg.Stall = 3 * time.Second
	source, err := m.copier.makeCopy(t.Context(), copyOf(local, silent.URL+"/d/f", good.URL+"/d/f"))
	require.NoError(t, err)
	require.Equal(t, good.URL+"/d/f", source)
	require.Empty(t, m.copier.silentCopies.listRSEs())

	_, err = m.copier.makeCopy(t.Context(), copyOf(silent.URL+"/d/f", good.URL+"/d/f", local))
	require.ErrorIs(t, err, errStalled)
	require.NotContains(t, err.Error(), local)
	require.Equal(t, []string{"TO"}, m.copier.silentCopies.listRSEs())
	_, err = m.copier.makeCopy(t.Context(), copyOf(silent.URL+"/d/f", good.URL+"/d/f"))
	require.ErrorIs(t, err, errSilent)

	m.copier.silentCopies.Store("TO", time.Now()) // the time is over
	_, err = m.copier.makeCopy(t.Context(), copyOf(good.URL+"/d/g", local))
	require.NoError(t, err)
	require.Empty(t, m.copier.silentCopies.listRSEs())
}
