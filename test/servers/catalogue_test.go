//go:build linux

package servers

import (
	"context"
	"fmt"
	"hash/adler32"
	"maps"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

const (
	scope    = "test"
	patience = 5 * time.Minute
)

// files are contents by the name of their DID. The schema icecube allows # and //, and each name begins with a slash.
type files map[string]string

func (f files) dids() (all []client.DIDName) {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		all = append(all, client.DIDName{Scope: scope, Name: name})
	}
	return all
}

// numbered returns n files of different sizes up to most bytes.
func numbered(folder string, n, most int) files {
	all := files{}
	for i := range n {
		all[fmt.Sprintf("%s/%d", folder, i)] = noise(most * (i + 1) / n)
	}
	return all
}

func noise(size int) string {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size), byte(size >> 8), byte(size >> 16)}).Read(content)
	return string(content)
}

// catalogue is a node with the RSE HOME, a folder of this host.
type catalogue struct {
	*client.Client
	url, home, passwords string
}

func startCatalogue(t *testing.T, flags ...string) *catalogue {
	t.Helper()
	nodes, err := testnode.NewCluster(os.Getenv(programVariable), t.TempDir(), 1, append(flags, "--name-schema", "icecube", "--min-free-disk", "0", "--stop-delay", "0")...)
	require.NoError(t, err)
	nodes.CloseAfter(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	require.NoError(t, nodes.Start(ctx))
	c := &catalogue{url: nodes.URLs()[0], home: t.TempDir(), passwords: t.TempDir()}
	c.Client, err = client.New(client.Config{URLs: []string{c.url}, User: testnode.User, Password: testnode.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	require.NoError(t, c.AddScope(ctx, "root", scope))
	c.addRSE(t, "HOME", &testservers.Server{URL: "file://localhost" + c.home})
	return c
}

func (c *catalogue) addRSE(t *testing.T, rse string, server *testservers.Server) {
	t.Helper()
	deterministic := true
	require.NoError(t, c.AddRSE(t.Context(), rse, client.RSESettings{Deterministic: &deterministic}))
	require.NoError(t, c.SetRSEAttribute(t.Context(), rse, "lfn2pfn_algorithm", "identity"))
	require.NoError(t, c.SetAccountLimit(t.Context(), "root", rse, -1))
	u := c.addProtocol(t, rse, server.URL)
	if server.Login != "" {
		require.NoError(t, os.WriteFile(filepath.Join(c.passwords, u.Host), []byte(server.Login), 0o600))
	}
}

func (c *catalogue) addProtocol(t *testing.T, rse, address string) *url.URL {
	t.Helper()
	u, err := url.Parse(address)
	require.NoError(t, err)
	port, _ := strconv.Atoi(u.Port())
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(t, c.AddProtocol(t.Context(), rse, client.Protocol{
		Scheme: u.Scheme, Hostname: u.Hostname(), Port: port, Prefix: u.Path, Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
	}))
	return u
}

func (c *catalogue) register(t *testing.T, rse string, all files) {
	t.Helper()
	var added []client.NewFile
	for name, content := range all {
		added = append(added, client.NewFile{Scope: scope, Name: name, Bytes: uint64(len(content)), Adler32: adler32Of(content)})
	}
	require.NoError(t, c.AddReplicas(t.Context(), rse, added))
}

func adler32Of(content string) string { return fmt.Sprintf("%08x", adler32.Checksum([]byte(content))) }

// create writes files at HOME, and registers them.
func (c *catalogue) create(t *testing.T, all files) {
	t.Helper()
	for name, content := range all {
		file := filepath.Join(c.home, scope, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(content), 0o644))
	}
	c.register(t, "HOME", all)
}

// want adds a rule for each file, and returns their ids by the name of the file.
func (c *catalogue) want(t *testing.T, all files, rse, from string) map[string]string {
	t.Helper()
	dids := all.dids()
	ids, err := c.AddRules(t.Context(), dids, client.NewRule{Copies: 1, RSEExpression: rse, SourceExpression: from, PurgeReplicas: true})
	require.NoError(t, err)
	rules := map[string]string{}
	for i, id := range ids {
		rules[dids[i].Name] = id
	}
	return rules
}

// end ends a rule, and waits until it is gone.
func (c *catalogue) end(t *testing.T, id string) {
	t.Helper()
	var now time.Duration
	require.NoError(t, c.UpdateRule(t.Context(), id, client.RuleUpdate{Lifetime: &now}))
	require.Eventually(t, func() bool {
		_, err := c.GetRule(t.Context(), id)
		return err != nil
	}, patience, 20*time.Millisecond)
}

// dapple runs a command that uses the storages, and returns all that it prints.
func (c *catalogue) dapple(t *testing.T, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	command := exec.CommandContext(ctx, os.Getenv(programVariable), append(args, "--url", c.url, "--user", testnode.User,
		"--storage-ca", site.Authorities, "--storage-cert", site.Cert, "--storage-key", site.Key, "--storage-password-folder", c.passwords)...)
	command.Dir, command.Env = t.TempDir(), environ.Dapple("DAPPLE_PASSWORD="+testnode.Password, "XDG_CONFIG_HOME="+t.TempDir(), "XDG_CACHE_HOME="+t.TempDir())
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGQUIT) } // the output then says what hung
	out, err := command.CombinedOutput()
	return string(out), err
}

func (c *catalogue) tryMover(t *testing.T) (string, error) {
	t.Helper()
	return c.dapple(t, "mover", "--once", "--verbose", "--parallel", "20", "--folder", c.home, "--storage-token-hosts", "127.0.0.1")
}

// move runs the mover until nothing is left to do, and expects a summary.
func (c *catalogue) move(t *testing.T, summary string) string {
	t.Helper()
	out, err := c.tryMover(t)
	require.NoError(t, err, out)
	require.Regexp(t, `(?m)(^|, )`+summary, out)
	return out
}

// onDisks returns the size and checksum of each file on a server's disks, by its path below the prefix.
func onDisks(t *testing.T, server *testservers.Server) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for name, paths := range server.Paths(t) {
		for _, file := range paths {
			content, err := os.ReadFile(file)
			require.NoError(t, err)
			all[path.Clean(name)] = append(all[path.Clean(name)], describe(string(content)))
		}
	}
	return all
}

func describe(content string) string { return fmt.Sprint(len(content), " bytes, ", adler32Of(content)) }

// requireOnly fails unless the disks have each of the files once, and outside the trash nothing else.
// It returns the sizes and checksums of the files in the trash.
func requireOnly(t *testing.T, server *testservers.Server, all files) (trash []string) {
	t.Helper()
	want, got := map[string][]string{}, onDisks(t, server)
	for name, content := range all {
		want[path.Join(scope, name)] = []string{describe(content)}
	}
	delete(got, markerPath)
	for name, contents := range got {
		if inTrash.MatchString(name) {
			trash = append(trash, contents...)
			delete(got, name)
		}
	}
	require.Equal(t, want, got)
	return trash
}

var inTrash = regexp.MustCompile(`^` + regexp.QuoteMeta(storage.TrashFolder) + `/`)
