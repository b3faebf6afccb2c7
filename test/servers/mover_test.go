//go:build linux

package servers

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

// kinds start the servers.
var kinds = map[string]func(*testservers.Site, *testing.T) *testservers.Server{
	"XRootD": (*testservers.Site).XRootD, "redirector": (*testservers.Site).Redirector,
	"Apache": (*testservers.Site).Apache, "nginx": (*testservers.Site).Nginx, "Swift": (*testservers.Site).Swift,
}

// suite is one server as the RSE THERE. Its steps build on each other.
type suite struct {
	*catalogue
	kind   string
	server *testservers.Server
	// stored are the files that the server should have, and rules their rules.
	stored files
	rules  map[string]string
}

func TestServers(t *testing.T) {
	withServers(t)
	for name, start := range kinds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &suite{kind: name, server: start(site, t), catalogue: startCatalogue(t), stored: files{}, rules: map[string]string{}}
			s.addRSE(t, "THERE", s.server)
			if name == "Swift" { // as for Rucio's clients, which get signed URLs
				s.addProtocol(t, "THERE", strings.Replace(s.server.URL, "s3s", "https", 1))
				require.NoError(t, s.SetRSEAttribute(t.Context(), "THERE", "sign_url", "s3"))
			}
			for _, step := range []struct {
				name string
				run  func(*testing.T)
			}{
				{"copy", s.copy},
				{"read", s.read},
				{"check", s.check},
				{"repair", s.repair},
				{"delete", s.delete},
				{"trash and restore", s.trash},
				{"rename", s.rename},
				{"twins", s.twins},
				{"displace", s.displace},
				{"question mark", s.questionMark},
				{"put and get", s.putAndGet},
				{"large object", s.largeObject},
				{"full disk", s.fullDisk},
			} {
				if !t.Run(step.name, step.run) {
					return
				}
			}
		})
	}
}

// store lets the mover copy new files to the server.
func (s *suite) store(t *testing.T, all files) {
	t.Helper()
	s.create(t, all)
	maps.Copy(s.rules, s.want(t, all, "THERE", ""))
	maps.Copy(s.stored, all)
	s.move(t, fmt.Sprint(len(all), " copied, 0 deleted, 0 failed"))
	requireOnly(t, s.server, s.stored)
}

func (s *suite) copy(t *testing.T) {
	all := numbered("/plain", 6, 2<<20)
	maps.Copy(all, files{
		"/empty": "", "/odd/a": "the neighbour", "/odd/a#1": "with a hash", "/odd/b#": "ends in a hash", "/odd#folder/c": "in an odd folder",
		"/lost/empty": "", "/odd//double": "after two slashes", "/deep/er/and/deeper/" + strings.Repeat("long", 60): "with a long name",
	})
	s.store(t, all)
}

// The files come back as they are.
func (s *suite) read(t *testing.T) {
	back := filepath.Join(s.home, "back")
	s.addRSE(t, "BACK", &testservers.Server{URL: "file://localhost" + back})
	s.want(t, s.stored, "BACK", "THERE")
	s.move(t, fmt.Sprint(len(s.stored), " copied, 0 deleted, 0 failed"))
	for name, content := range s.stored {
		got, err := os.ReadFile(filepath.Join(back, scope, name))
		require.NoError(t, err)
		require.Equal(t, describe(content), describe(string(got)), name)
	}
}

// A storage check finds nothing wrong, or says how a redirector is checked.
func (s *suite) check(t *testing.T) {
	args := []string{"check", "--rse", "THERE", "--storage", s.server.URL}
	if rest, object := strings.CutPrefix(s.server.URL, "s3s://"); object {
		host, bucket, _ := strings.Cut(rest, "/")
		args = []string{"check", "--rse", "THERE", "--storage", "s3://" + bucket, "--s3-endpoint", "https://" + host}
	}
	out, err := s.dapple(t, args...)
	if len(s.server.Disks) > 1 {
		require.Error(t, err, out)
		require.Contains(t, out, "with --storage-dump, together with --storage")
		return
	}
	require.NoError(t, err, out)
	require.Regexp(t, `(?m)^0 lost.*\n0 dark`, out)
}

// No damaged file stays, also not on another data server than the one that gets the new copy.
func (s *suite) repair(t *testing.T) {
	damaged := numbered("/plain", 6, 2<<20)
	damaged["/odd/a#1"] = ""
	for name := range damaged {
		s.server.Rot(t, s.pathOf(name))
	}
	// No later step deletes these: with other requests in flight, a redirector may name only their old server.
	// TestStaleLocations deletes such a file.
	damaged["/odd/b#"], damaged["/lost/empty"] = "", ""
	for _, lost := range []string{"/odd/b#", "/lost/empty"} {
		require.NoError(t, os.Remove(s.server.Paths(t)[s.pathOf(lost)][0]))
	}
	not, err := s.DeclareBadAt(t.Context(), "THERE", damaged.dids(), "rotten")
	require.NoError(t, err)
	require.Empty(t, not)
	s.move(t, fmt.Sprint(len(damaged), " copied, 0 deleted, 0 failed"))
	requireOnly(t, s.server, s.stored)
}

// pathOf returns the name of a file at the server. Only an object store keeps two slashes.
func (s *suite) pathOf(name string) string {
	if s.kind == "Swift" {
		return scope + "/" + name
	}
	return filepath.Join(scope, name)
}

// A deletion takes its own file, and not the one whose name ends before the hash.
func (s *suite) delete(t *testing.T) {
	names := []string{"/odd/a#1", "/odd#folder/c", "/odd//double", "/empty", "/plain/0"}
	for _, name := range names {
		s.end(t, s.rules[name])
		delete(s.stored, name)
	}
	s.move(t, fmt.Sprint(len(names), " deleted, 0 failed"))
	requireOnly(t, s.server, s.stored)
}

// The only copy of a file goes to the trash, comes back as it was, and is gone after the trash is emptied.
func (s *suite) trash(t *testing.T) {
	ctx, only := t.Context(), files{"/only/plain": noise(100_001), "/only/odd#1": noise(100_002), "/only/empty": ""}
	s.store(t, only)
	require.NoError(t, s.DeleteReplicas(ctx, "HOME", only.dids()))
	before, want := requireOnly(t, s.server, s.stored), []string{}
	for name, content := range only {
		s.end(t, s.rules[name])
		delete(s.stored, name)
		want = append(want, describe(content))
	}
	s.move(t, "3 deleted, 0 failed")
	require.ElementsMatch(t, append(want, before...), requireOnly(t, s.server, s.stored))

	var deleted, others []uint64
	for entry, err := range s.ListTrash(ctx, client.TrashQuery{RSEExpression: "THERE"}) {
		require.NoError(t, err)
		if _, ours := only[entry.Name]; ours {
			deleted = append(deleted, entry.ID)
		} else {
			others = append(others, entry.ID)
		}
	}
	require.NotEmpty(t, others, "the files that the repair has replaced")
	require.NoError(t, s.RestoreTrash(ctx, deleted))
	require.NoError(t, s.EmptyTrash(ctx, others))
	s.move(t, "0 failed")
	maps.Copy(s.stored, only)
	require.Empty(t, requireOnly(t, s.server, s.stored))
	restored := 0
	for file, err := range s.ListReplicas(ctx, client.ReplicaQuery{DIDs: only.dids()}) {
		require.NoError(t, err)
		require.Contains(t, file.RSEs, "THERE")
		restored++
	}
	require.Equal(t, len(only), restored)
}

// A full disk keeps no part of a file, and the source is not blamed.
func (s *suite) fullDisk(t *testing.T) {
	large := files{"/large": noise(6 << 20)}
	s.create(t, large)
	s.server.Fill(t, 2<<20)
	s.want(t, large, "THERE", "")
	out, err := s.tryMover(t)
	require.Error(t, err, out)
	require.Contains(t, out, "0 copied, 0 deleted, 1 failed")
	require.NotContains(t, out, "source is damaged")
	if s.kind != "Swift" { // Swift only says that it is unavailable
		require.Regexp(t, "may be full|507 Insufficient Storage", out)
	}
	requireOnly(t, s.server, s.stored)
}

func TestUploadsToARedirector(t *testing.T) {
	withServers(t)
	server, c := site.Redirector(t), startCatalogue(t)
	c.addRSE(t, "THERE", server)
	all := numbered("/many", 40, 5<<20)
	c.create(t, all)
	c.want(t, all, "THERE", "")
	c.move(t, "40 copied, 0 deleted, 0 failed")
	requireOnly(t, server, all)
}

// Servers that know how copy directly, with a login at each other. No copy leaves anything at its source.
func TestDirectCopies(t *testing.T) {
	withServers(t)
	for _, pair := range []struct {
		from, to string
		direct   bool
	}{
		{"XRootD", "XRootD", true},
		{"XRootD", "redirector", true},
		{"redirector", "nginx", true},
		{"nginx", "XRootD", true},
		{"Apache", "Apache", false},
		{"nginx", "nginx", false},
	} {
		t.Run(pair.from+" to "+pair.to, func(t *testing.T) {
			t.Parallel()
			from, to, c := kinds[pair.from](site, t), kinds[pair.to](site, t), startCatalogue(t)
			c.addRSE(t, "FROM", from)
			c.addRSE(t, "TO", to)
			all := numbered("/direct", 10, 300<<10)
			for name, content := range all {
				from.Put(t, int(name[len(name)-1])%len(from.Disks), scope+name, content)
			}
			c.register(t, "FROM", all)
			c.want(t, all, "TO", "")
			out := c.move(t, "10 copied, 0 deleted, 0 failed")
			if pair.direct {
				require.Contains(t, out, "10 of the copies went directly")
			} else {
				require.NotContains(t, out, "went directly")
				require.Equal(t, 2, strings.Count(out, "keep failing"), "one warning for each way:\n%s", out)
			}
			requireOnly(t, to, all)
			requireOnly(t, from, all)
		})
	}
}
