package storagecheck

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

func listingOf(paths ...string) storage.Listing {
	return func(_ context.Context, visit func(storage.File) error) error {
		for _, path := range paths {
			if err := visit(storage.File{Path: path}); err != nil {
				return err
			}
		}
		return nil
	}
}

func TestTrashIsNotDark(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	known := s.register(t, "f")[0]
	summary, _, dark := s.check(t, Config{Listing: listingOf(
		known, ".dapple-trash", s.folder+"//.dapple-trash/1", "inner/.dapple-trash/2/3", ".dapple-trash2/dark",
	)})
	require.Equal(t, []string{".dapple-trash2/dark"}, dark)
	require.Equal(t, Summary{Replicas: 1, Listed: 2, Dark: 1, Trashed: 2}, summary)
}

func TestFoldersAreNotDark(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	known := s.register(t, "f")[0]
	summary, _, dark := s.check(t, Config{Listing: listingOf(
		"data", "data.1", "data.1.x", "data.2", "data.2/dark", filepath.Dir(filepath.Dir(known)), filepath.Dir(known), known, "data0", "z",
	)})
	require.Equal(t, []string{"data.1", "data.1.x", "data.2/dark", "data0", "z"}, dark)
	require.Equal(t, Summary{Replicas: 1, Listed: 6, Dark: 5}, summary)
}

func TestFilesOfOtherRSEsAreNotDark(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(s.folder, link))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for name, c := range map[string]struct{ scheme, host, prefix, file string }{
		"INNER":     {"file", "localhost", s.folder + "/inner", "/registered"},
		"SAME":      {"file", "localhost", s.folder + "/", "same"},
		"LINKED":    {"file", "localhost", link, "/linked"},
		"OUTER":     {"file", "localhost", filepath.Dir(s.folder), "/" + filepath.Base(s.folder) + "/outer"},
		"ELSEWHERE": {"https", "other.example", s.folder, "/dark"},
		"SERVED":    {"https", "localhost", s.folder, "/served"},
	} {
		require.NoError(t, s.AddRSE(t.Context(), name, client.RSESettings{Deterministic: new(false)}))
		require.NoError(t, s.AddProtocol(t.Context(), name, client.Protocol{
			Scheme: c.scheme, Hostname: c.host, Prefix: c.prefix, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
		}))
		file := client.NewFile{Scope: "data", Name: name, Bytes: 1, PFN: c.scheme + "://" + c.host + c.prefix + c.file}
		require.NoError(t, s.AddReplicas(t.Context(), name, []client.NewFile{file}))
	}
	summary, _, dark := s.check(t, Config{Listing: listingOf(
		s.register(t, "f")[0], "inner/registered", "inner/not-yet", "inner2", "same", "linked", "outer", "served", "dark",
	)})
	require.Equal(t, []string{"dark", "inner2"}, dark)
	require.EqualValues(t, 6, summary.Foreign)
}

// In doubt, the files of another RSE are not dark.
func TestWhichProtocolsReachOneServer(t *testing.T) {
	t.Parallel()
	own := &client.Protocol{Scheme: "davs", Hostname: "se.example"}
	for other, same := range map[client.Protocol]bool{
		{Scheme: "https", Hostname: "SE.example", Port: 443}: true,
		{Scheme: "root", Hostname: "se.example", Port: 1094}: true,
		{Scheme: "https", Hostname: "se.example", Port: 444}: true,
		{Scheme: "davs", Hostname: "se.example", Port: 444}:  false,
		{Scheme: "davs", Hostname: "other.example"}:          false,
	} {
		var found overlaps
		found.add("OTHER", own, &other)
		require.Equal(t, same, len(found.outer) == 1, other)
	}
}

func TestDumpWithoutPathsIsRefused(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const at = "2026-01-01 00:00:00"
	replicas := writeLines(t, "dump", []string{rse + "\tdata\tf\t\t1\t" + at + "\t\t" + at + "\tA"})
	_, err := Run(t.Context(), Config{
		Client: s.Client, RSE: rse, Listing: listingOf("data/f"), Before: replicas, After: replicas, Lost: io.Discard, Dark: io.Discard,
	})
	require.ErrorContains(t, err, "no path for any of its 1 replicas")
}
