package mover

import (
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

var roomFiles = flag.Int("room-files", 3000, "number of files of which TestRoomIsMade deletes half")

// cachedFile is a file that no rule locks, and when it was last used.
type cachedFile struct {
	name  string
	bytes int
	used  time.Time
}

// cache puts files of up to 1000 bytes into the folder of an RSE.
func (s *site) cache(rse, folder string, count int) []cachedFile {
	s.t.Helper()
	chance, all := rand.New(rand.NewPCG(3, 4)), make([]cachedFile, count)
	begin := time.Now().UTC().Add(-100 * 24 * time.Hour).Truncate(time.Second)
	require.NoError(s.t, os.MkdirAll(filepath.Join(folder, "data"), 0o755))
	for i, place := range chance.Perm(count) {
		all[i] = cachedFile{fmt.Sprintf("f%06d", i), 1 + chance.IntN(1000), begin.Add(time.Duration(place) * time.Second)}
		require.NoError(s.t, os.WriteFile(filepath.Join(folder, "data", all[i].name), make([]byte, all[i].bytes), 0o644))
	}
	for batch := range slices.Chunk(all, 1000) {
		files := make([]map[string]any, len(batch))
		for i, f := range batch {
			files[i] = map[string]any{"scope": "data", "name": f.name, "bytes": f.bytes, "tombstone": f.used.Format("2006-01-02T15:04:05")}
		}
		require.NoError(s.t, s.Call(s.t.Context(), http.MethodPost, []string{"replicas"}, map[string]any{"rse": rse, "files": files}, nil))
	}
	return all
}

// setLimit sets a limit of an RSE.
func (s *site) setLimit(rse, name string, value int) {
	s.t.Helper()
	require.NoError(s.t, s.SetRSELimit(s.t.Context(), rse, name, int64(value)))
}

// Half of the files of an RSE must go, and the test computes by itself which. Others write meanwhile.
func TestRoomIsMade(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s := newSite(t)
	s.cfg.Parallel = 8
	folder := s.folder("FULL")
	s.makeScratch("FULL")
	files := s.cache("FULL", folder, *roomFiles)
	total := 0
	for _, f := range files {
		total += f.bytes
	}
	s.setLimit("FULL", "MaxSpaceAvailable", total)
	s.setLimit("FULL", "MinFreeSpace", total/2)

	slices.SortFunc(files, func(a, b cachedFile) int { return a.used.Compare(b.used) })
	gone := 0
	for freed := 0; freed < total/2; gone++ {
		freed += files[gone].bytes
	}

	slowest, stop, stopped := time.Duration(0), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			case <-time.After(5 * time.Millisecond):
			}
			began := time.Now()
			assert.NoError(t, s.AddScope(t.Context(), "root", fmt.Sprint("scope", i)))
			slowest = max(slowest, time.Since(began))
		}
	}()
	began := time.Now()
	done := s.run()
	took := time.Since(began)
	close(stop)
	<-stopped
	t.Logf("%d deletions in %s; the slowest write of others took %s", done.Deleted, took, slowest)
	require.EqualValues(t, gone, done.Deleted)
	for i, f := range files {
		_, err := os.Stat(filepath.Join(folder, "data", f.name))
		require.Equal(t, i < gone, os.IsNotExist(err), "%s, number %d of %d", f.name, i, gone)
	}
}

// A storage's space figures reach the catalogue, and a storage that reports none is skipped.
func TestSpaceIsReported(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.folder("FOLDER")
	s.put("FOLDER", folder, "f", "content")
	tells := teststorage.Start(t, teststorage.Kind{Answer: quota("<D:quota-available-bytes>30</D:quota-available-bytes><D:quota-used-bytes> 70 </D:quota-used-bytes>")})
	s.addRSE("TELLS", tells.URL+"/")
	for name, said := range map[string]string{
		"SILENT": "<D:quota-available-bytes/>", "UNLIMITED": "<D:quota-available-bytes>-3</D:quota-available-bytes><D:quota-used-bytes>5</D:quota-used-bytes>",
		"PARTLY": "<D:quota-available-bytes>5</D:quota-available-bytes>",
	} {
		s.addRSE(name, teststorage.Start(t, teststorage.Kind{Answer: quota(said)}).URL+"/")
		s.setLimit(name, "MinFreeSpace", 10)
	}
	s.setLimit("TELLS", "MinFreeSpace", 50)
	s.setLimit("FOLDER", "MinFreeSpace", 1)
	s.run()

	missing := map[string]int64{}
	for r, err := range s.ListRSEs(t.Context(), "") {
		require.NoError(t, err)
		missing[r.RSE] = *r.MissingSpace
	}
	require.Equal(t, map[string]int64{"FOLDER": 0, "TELLS": 20, "SILENT": -1, "UNLIMITED": -1, "PARTLY": -1}, missing)
	due, err := s.StoragesToAsk(t.Context(), "TELLS|FOLDER|SILENT")
	require.NoError(t, err)
	require.Len(t, due, 1, "the others have just been asked")
	require.Equal(t, "SILENT", due[0].RSE)
}

// quota answers PROPFIND with properties.
func quota(properties string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != "PROPFIND" {
			return false
		}
		w.WriteHeader(http.StatusMultiStatus)
		_, _ = io.WriteString(w, `<D:multistatus xmlns:D="DAV:"><D:response><D:href>/</D:href><D:propstat><D:prop>`+properties+
			`</D:prop><D:status>HTTP/1.1 200 OK</D:status></D:propstat></D:response></D:multistatus>`)
		return true
	}
}

// An empty folder is not taken for the storage if files must be there: its disk may not be mounted.
func TestSpaceOfAnEmptyFolder(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	replicas, err := storage.OpenReplicas([]string{folder}, storage.WebAccess{})
	require.NoError(t, err)
	t.Cleanup(replicas.Close)
	pfns := []string{"s3s://nowhere.invalid:443/bucket/", "file://localhost" + folder + "/"}
	_, err = replicas.Space(t.Context(), pfns, true)
	require.ErrorContains(t, err, "as if its disk were not mounted")
	space, err := replicas.Space(t.Context(), pfns, false)
	require.NoError(t, err)
	require.Positive(t, space.Used+space.Free)
	_, err = replicas.Space(t.Context(), []string{"file://localhost/elsewhere/"}, false)
	require.ErrorContains(t, err, "in none of the mover's folders")
	_, err = replicas.Space(t.Context(), pfns[:1], false)
	require.ErrorIs(t, err, storage.ErrSpaceUnknown)
}
