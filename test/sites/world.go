package sites

import (
	"context"
	"errors"
	"fmt"
	"hash/adler32"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// scope is that of all files.
const scope = "data"

// site is an RSE with its storage and its mover.
type site struct {
	rse  string
	disk disk
	// flags are those of its mover.
	flags []string
}

// world is a catalogue with three sites, each of which has a mover. Only that of the folder can read and write there.
type world struct {
	*client.Client
	t     *testing.T
	urls  []string
	sites []*site
	files []client.DIDName

	mu   sync.Mutex
	said map[string]bool // warnings of movers
}

func newWorld(t *testing.T) *world {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	cluster := testcluster.Start(t, 1)
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	require.NoError(t, c.AddScope(t.Context(), "root", scope))
	w := &world{Client: c, t: t, urls: cluster.URLs(), said: map[string]bool{}}

	local, served, store := t.TempDir(), t.TempDir(), s3mem.New()
	require.NoError(t, store.CreateBucket(bucketName))
	objects := httptest.NewServer(gofakes3.New(store).Server())
	t.Cleanup(objects.Close)
	w.add(&site{"FOLDER", folder(local), []string{"--folder", local}}, "file://localhost"+local)
	w.add(&site{"WEB", folder(served), nil}, teststorage.StartApache(t, served))
	w.add(&site{"BUCKET", bucket{store}, nil}, strings.Replace(objects.URL, "http", "s3", 1)+"/"+bucketName+"/"+bucketPrefix)
	return w
}

// add adds a site with its RSE at a URL.
func (w *world) add(s *site, address string) {
	w.t.Helper()
	ctx, deterministic := w.t.Context(), true
	u, err := url.Parse(address)
	require.NoError(w.t, err)
	port, _ := strconv.Atoi(u.Port())
	require.NoError(w.t, w.AddRSE(ctx, s.rse, client.RSESettings{Deterministic: &deterministic}))
	require.NoError(w.t, w.SetRSEAttribute(ctx, s.rse, "lfn2pfn_algorithm", "identity"))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(w.t, w.AddProtocol(ctx, s.rse, client.Protocol{
		Scheme: u.Scheme, Hostname: u.Hostname(), Port: port, Prefix: u.Path, Impl: "rucio.rse.protocols.webdav.Default", LAN: on, WAN: on,
	}))
	require.NoError(w.t, w.SetAccountLimit(ctx, "root", s.rse, -1))
	w.sites = append(w.sites, s)
}

// startMovers runs the mover of each site again and again, as cron would, until the test ends.
func (w *world) startMovers() {
	w.t.Helper()
	dir := w.t.TempDir()
	program, err := testrun.Program(dir)
	require.NoError(w.t, err)
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	w.t.Cleanup(func() {
		stop()
		running.Wait()
	})
	for _, s := range w.sites {
		args := append([]string{
			"mover", "--once", "--url", strings.Join(w.urls, ","), "--user", testcluster.User, "--rses", "FOLDER|WEB|BUCKET",
			"--scrub-every", "1s", "--check-every", "1s", "--max-lost", "100%",
		}, s.flags...)
		running.Go(func() {
			for ctx.Err() == nil {
				w.runMover(ctx, s.rse, program, args)
				select {
				case <-ctx.Done():
				case <-time.After(500 * time.Millisecond):
				}
			}
		})
	}
}

// runMover runs a mover to its end, and logs its warnings.
func (w *world) runMover(ctx context.Context, name, program string, args []string) {
	command := exec.CommandContext(ctx, program, args...)
	command.Env = environ.Dapple("DAPPLE_PASSWORD=" + testcluster.Password)
	out, err := command.CombinedOutput()
	var ended *exec.ExitError // some jobs failed, and are tried again
	if ctx.Err() == nil && err != nil && !errors.As(err, &ended) {
		w.t.Errorf("%s: %v", name, err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for line := range strings.Lines(string(out)) {
		_, warning, found := strings.Cut(strings.TrimSpace(line), "level=WARN ")
		if found && !w.said[warning] && len(w.said) < 200 {
			w.said[warning] = true
			w.t.Logf("%s: %s", name, warning)
		}
	}
}

// contentOf returns what a file has: some kilobytes that no other file has.
func contentOf(name string) string { return strings.Repeat(name+"\n", 200) }

// path is where a file is at every site.
func path(name string) string { return scope + "/" + name }

// upload writes new files to some sites in turn, and registers them.
func (w *world) upload(prefix string, n int, sites ...*site) (names []client.DIDName) {
	w.t.Helper()
	for i, s := range sites {
		var files []client.NewFile
		for k := i; k < n; k += len(sites) {
			name := fmt.Sprintf("%s%06d", prefix, k)
			content := contentOf(name)
			s.disk.write(w.t, path(name), content)
			files = append(files, client.NewFile{
				Scope: scope, Name: name, Bytes: uint64(len(content)), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(content))),
			})
			names = append(names, client.DIDName{Scope: scope, Name: name})
		}
		for batch := range slices.Chunk(files, 1000) {
			require.NoError(w.t, w.AddReplicas(w.t.Context(), s.rse, batch))
		}
	}
	return names
}

// collect puts files into a new dataset, and makes a rule for it.
func (w *world) collect(name string, files []client.DIDName, copies int, rses string) (rule string) {
	w.t.Helper()
	ctx, dataset := w.t.Context(), client.DIDName{Scope: scope, Name: name}
	require.NoError(w.t, w.AddDID(ctx, dataset, "DATASET"))
	w.attach(name, files)
	ids, err := w.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Copies: copies, RSEExpression: rses, Grouping: "NONE"})
	require.NoError(w.t, err)
	return ids[0]
}

func (w *world) attach(dataset string, files []client.DIDName) {
	w.t.Helper()
	for batch := range slices.Chunk(files, 1000) {
		require.NoError(w.t, w.Attach(w.t.Context(), client.DIDName{Scope: scope, Name: dataset}, batch))
	}
}

// kept is the dataset whose files have to have two copies.
const kept = "kept"

// waitCopies waits until each file has two copies or more that the catalogue knows, and all that it knows are whole.
func (w *world) waitCopies(when string) {
	w.t.Helper()
	began := time.Now()
	require.EventuallyWithT(w.t, func(c *assert.CollectT) {
		few, bad := w.count()
		assert.Empty(c, few, "too few copies")
		assert.Empty(c, bad, "not whole")
	}, w.patience(), 200*time.Millisecond, when)
	w.t.Logf("%s: each file had two whole copies after %s", when, time.Since(began).Round(100*time.Millisecond))
}

// count returns some of the files that have less than two copies, and some copies that are not what they should be.
func (w *world) count() (few, bad []string) {
	note := func(list *[]string, what string) {
		if len(*list) < 5 {
			*list = append(*list, what)
		}
	}
	found := 0
	for file, err := range w.ListReplicas(w.t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: scope, Name: kept}}}) {
		if err != nil {
			return []string{err.Error()}, nil
		}
		found++
		copies := 0
		for _, s := range w.sites {
			if file.States[s.rse] != "AVAILABLE" {
				continue
			}
			copies++
			if content, _ := s.disk.read(w.t, path(file.Name)); content != contentOf(file.Name) {
				note(&bad, file.Name+" at "+s.rse)
			}
		}
		if copies < 2 {
			note(&few, fmt.Sprintf("%s: %v", file.Name, file.States))
		}
	}
	if found != len(w.files) {
		note(&few, fmt.Sprintf("%d of %d files", found, len(w.files)))
	}
	return few, bad
}

// patience returns how long to wait for what must happen. It is much longer than that takes, also on a busy machine.
func (w *world) patience() time.Duration {
	return 2*time.Minute + time.Duration(len(w.files))*20*time.Millisecond
}

// numberOfFiles is small unless DAPPLE_SITES_FILES says another number, such as 10000.
func numberOfFiles(t *testing.T) int {
	t.Helper()
	text := os.Getenv("DAPPLE_SITES_FILES")
	if text == "" {
		return 300
	}
	n, err := strconv.Atoi(text)
	require.NoError(t, err, "DAPPLE_SITES_FILES")
	return n
}
