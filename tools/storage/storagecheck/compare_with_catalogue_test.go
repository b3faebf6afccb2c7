package storagecheck

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestMain(m *testing.M) {
	testrun.AtOnce(4)
	m.Run()
}

// site is a cluster with an RSE whose files are in a folder.
type site struct {
	*client.Client
	folder string
}

const rse = "SITE_DISK"

func newSite(t *testing.T) *site {
	t.Helper()
	cluster := testcluster.Start(t, 1)
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	s := &site{c, t.TempDir()}
	require.NoError(t, c.AddScope(t.Context(), "root", "data"))
	require.NoError(t, c.AddRSE(t.Context(), rse, client.RSESettings{}))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(t, c.AddProtocol(t.Context(), rse, client.Protocol{
		Scheme: "file", Hostname: "localhost", Prefix: s.folder, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
	}))
	return s
}

// register adds files to the catalogue, and returns their paths in the storage.
func (s *site) register(t *testing.T, names ...string) []string {
	t.Helper()
	for batch := range slices.Chunk(names, 1000) {
		files := make([]client.NewFile, len(batch))
		for i, name := range batch {
			files[i] = client.NewFile{Scope: "data", Name: name, Bytes: 1}
		}
		require.NoError(t, s.AddReplicas(t.Context(), rse, files))
	}
	byName := map[string]string{}
	from, err := s.DumpReplicas(t.Context(), rse)
	require.NoError(t, err)
	defer from.Close()
	require.NoError(t, dump.EachLine("dump", from, func(_ int, line []byte) error {
		r, err := dump.ParseReplica(string(line))
		byName[r.Name] = r.Path
		return err
	}))
	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = byName[name]
	}
	return paths
}

// check runs a check and returns the lost and dark files.
func (s *site) check(t *testing.T, cfg Config) (summary Summary, lost, dark []string) {
	t.Helper()
	var lostText, darkText bytes.Buffer
	cfg.Client, cfg.RSE, cfg.Lost, cfg.Dark = s.Client, rse, &lostText, &darkText
	summary, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	return summary, strings.Fields(lostText.String()), strings.Fields(darkText.String())
}

func writeLines(t *testing.T, name string, lines []string) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	f, err := dump.Create(name)
	require.NoError(t, err)
	_, err = f.Write([]byte(strings.Join(lines, "\n") + "\n"))
	require.NoError(t, err)
	require.NoError(t, f.Close())
	return name
}

// The check finds exactly the planted files, from each source of the catalogue's state. Then it
// declares and quarantines them.
func TestCheckFindsWhatWasPlanted(t *testing.T) {
	t.Parallel()
	const files, planted = 20_000, 20
	s := newSite(t)
	names := make([]string, files)
	for i := range names {
		names[i] = fmt.Sprintf("run%d/f%d", i%10, i)
	}
	paths := s.register(t, names...)
	catalogue := filepath.Join(t.TempDir(), "replicas.tsv.gz")
	from, err := s.DumpReplicas(t.Context(), rse)
	require.NoError(t, err)
	require.NoError(t, dump.Save(from, catalogue))

	var listed, wantLost, wantDark []string
	for i, path := range paths {
		if i%(files/planted) == 3 {
			wantLost = append(wantLost, "data", names[i], path)
			listed = append(listed, s.folder+"/data/dark/"+names[i])
			wantDark = append(wantDark, "data/dark/"+names[i])
			continue
		}
		listed = append(listed, s.folder+"/"+path)
	}
	listed = append(listed, "/elsewhere/a", s.folder+"/", s.folder+"/data/")
	listing := listingFile(writeLines(t, "listing.zst", listed))
	var lostList []string
	for name, cfg := range map[string]Config{
		"two dumps": {Listing: listing, Before: catalogue, After: catalogue},
		"now":       {Listing: listing, ListedAt: time.Now().Add(time.Hour)},
		"live":      {Listing: listing},
	} {
		t.Run(name, func(t *testing.T) {
			summary, lost, dark := s.check(t, cfg)
			require.Equal(t, Summary{Replicas: files, Listed: files, Elsewhere: 1, Lost: planted, Dark: planted}, summary)
			require.ElementsMatch(t, wantLost, lost)
			require.ElementsMatch(t, wantDark, dark)
			lostList = lost
		})
	}

	var lines strings.Builder
	for line := range slices.Chunk(append(lostList, "data", "gone", "data/gone"), 3) {
		fmt.Fprintln(&lines, strings.Join(line, "\t"))
	}
	var refused []string
	declare := func(exists storage.Exists) int64 {
		refused = nil
		declared, err := DeclareLost(t.Context(), s.Client, rse, "test", strings.NewReader(lines.String()), exists, Witnesses{"kept"},
			func(why string) { refused = append(refused, why) })
		require.NoError(t, err)
		return declared
	}
	for _, there := range []bool{false, true} { // the storage is away, or all files have come back
		require.Zero(t, declare(func(context.Context, string) (bool, error) { return there, nil }))
		require.Len(t, refused, planted+1)
	}
	require.EqualValues(t, planted, declare(func(_ context.Context, path string) (bool, error) { return path == "kept", nil }))
	require.Len(t, refused, 1)
	require.Contains(t, refused[0], "data:gone")
	there := func(_ context.Context, path string) (bool, error) {
		return !strings.Contains(path, "dapple-check"), nil
	}
	quarantined, err := QuarantineDark(t.Context(), s.Client, rse, strings.NewReader(strings.Join(wantDark, "\n")), there, nil)
	require.NoError(t, err)
	require.EqualValues(t, planted, quarantined)
	summary, lost, _ := s.check(t, Config{Listing: listing})
	require.Empty(t, lost, "they are no longer available")
	require.EqualValues(t, files-planted, summary.Replicas)
}

// A name that begins with a slash has two slashes in its path, which file systems list as one. An object
// store has the key as it is.
func TestCheckOfPathsWithTwoSlashes(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	path := s.register(t, "/store/mc/a")[0]
	require.Contains(t, path, "//store")
	for _, listed := range []string{path, strings.Replace(path, "//", "/", 1), s.folder + "/" + path} {
		listing := listingFile(writeLines(t, "list", []string{listed, "data//dark", "data/dark", "data//dark"}))
		summary, lost, dark := s.check(t, Config{Listing: listing})
		require.Empty(t, lost, listed)
		require.ElementsMatch(t, []string{"data//dark", "data/dark"}, dark, "as the storage writes them")
		require.EqualValues(t, 2, summary.Dark)
	}
}

// Files that change while the storage is listed are neither lost nor dark.
func TestCheckIgnoresWhatChanges(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.register(t, "deleted", "kept", "lost")
	began := time.Now()
	listing := func(_ context.Context, visit func(storage.File) error) error {
		paths := s.register(t, "added", "kept", "deleted")
		require.NoError(t, s.DeleteReplicas(t.Context(), rse, []client.DIDName{{Scope: "data", Name: "deleted"}}))
		for _, f := range []storage.File{{Path: paths[1]}, {Path: paths[2]}, {Path: "data/dark"}, {Path: "data/x\n" + paths[1]}, {Path: "data/uploading", Modified: began}} {
			if err := visit(f); err != nil {
				return err
			}
		}
		return nil
	}
	var steps []string
	progress := func(step string, files int64) {
		require.Zero(t, files)
		steps = append(steps, step)
	}
	_, lost, dark := s.check(t, Config{Listing: listing, MinAge: time.Hour, Progress: progress})
	require.Equal(t, []string{stepCatalogue, stepStorage, stepCatalogue, stepCompare}, steps)
	require.Equal(t, "lost", lost[1])
	require.Len(t, lost, 3)
	require.Equal(t, []string{"data/dark"}, dark)
}

func TestCheckRefusesMistakes(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.register(t, "a")
	for name, c := range map[string]struct {
		cfg  Config
		want string
	}{
		"no such RSE":  {Config{RSE: "NONE"}, "NONE"},
		"one dump":     {Config{RSE: rse, Before: "x"}, "not only one"},
		"no such dump": {Config{RSE: rse, Before: "/no/such", After: "/no/such"}, "/no/such"},
		"other folder": {Config{RSE: rse, Listing: listingFile(writeLines(t, "list", []string{"/other/a"}))}, "--prefix"},
		"not mounted":  {Config{RSE: rse, Listing: listingFile(writeLines(t, "list", nil))}, "the storage has no file"},
		"zero bytes":   {Config{RSE: rse, Listing: listingFile(writeLines(t, "list", []string{"data/a\x00b"}))}, "one path per line"},
		"no such list": {Config{RSE: rse, Listing: listingFile("/no/such")}, "/no/such"},
		"not zstd":     {Config{RSE: rse, Listing: listingFile(writeLines(t, "list", nil) + ".zst")}, "list.zst"},
		"no replicas":  {Config{RSE: rse, Before: writeLines(t, "d", []string{"a"}), After: "/no/such"}, "d:1: not a line of a replica dump"},
		"endless line": {Config{RSE: rse, Listing: listingFile(writeLines(t, "list", []string{strings.Repeat("a", 5<<20)}))}, "longer than"},
	} {
		t.Run(name, func(t *testing.T) {
			c.cfg.Client, c.cfg.Lost, c.cfg.Dark = s.Client, &bytes.Buffer{}, &bytes.Buffer{}
			_, err := Run(t.Context(), c.cfg)
			require.ErrorContains(t, err, c.want)
		})
	}
}
