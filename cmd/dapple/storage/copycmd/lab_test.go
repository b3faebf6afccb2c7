package copycmd

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/addcmd"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// asCommand makes the test binary run a command, so that a test can kill it.
const asCommand = "COPYCMD_TEST_COMMAND"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		os.Exit(run(context.Background(), os.Args[1:], os.Stdout, os.Stderr))
	}
	home, err := os.MkdirTemp("", "copycmd")
	if err != nil {
		panic(err)
	}
	for name, value := range map[string]string{"XDG_CONFIG_HOME": home, "XDG_CACHE_HOME": home, "AWS_ACCESS_KEY_ID": "user", "AWS_SECRET_ACCESS_KEY": "secret"} {
		os.Setenv(name, value)
	}
	code := m.Run()
	os.RemoveAll(home)
	os.Exit(code)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var commands struct {
		Add addcmd.Command `cmd:""`
		Put Put            `cmd:""`
		Get Get            `cmd:""`
	}
	parsed, err := kong.Must(&commands, kong.Vars{"http_port": cli.DefaultPort},
		kong.BindTo(ctx, (*context.Context)(nil)), kong.Bind(&cli.Streams{Out: stdout, Err: stderr})).Parse(args)
	if err == nil {
		err = parsed.Run()
	}
	if err == nil {
		return 0
	}
	fmt.Fprintln(stderr, "dapple:", err)
	var coded kong.ExitCoder
	if errors.As(err, &coded) {
		return coded.ExitCode()
	}
	return cli.ExitFailure
}

// tree has the contents of files by their paths.
type tree map[string]string

func (all tree) write(t *testing.T, folder string) string {
	t.Helper()
	for name, content := range all {
		file := filepath.Join(folder, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(content), 0o644))
	}
	return folder
}

// requireOnDisk checks that a folder has these regular files and no others, except its marker.
func (all tree) requireOnDisk(t *testing.T, folder string) {
	t.Helper()
	short := func(content string) string {
		if len(content) > 100 {
			return fmt.Sprintf("%d bytes, MD5 %x", len(content), md5.Sum([]byte(content)))
		}
		return content
	}
	want, got := tree{}, tree{}
	for name, content := range all {
		want[name] = short(content)
	}
	require.NoError(t, filepath.WalkDir(folder, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || strings.HasSuffix(filepath.ToSlash(file), "/.dapple-trash/marker") {
			return err
		}
		content, err := os.ReadFile(file)
		got[filepath.ToSlash(file[len(folder)+1:])] = short(string(content))
		return err
	}))
	require.Equal(t, want, got)
}

func noise(size int) string {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(content)
	return string(content)
}

// lab is a catalogue with the scope lab.
type lab struct {
	*client.Client
	t         *testing.T
	url, user string
}

func newLab(t *testing.T, options ...func(*node.Config)) *lab {
	t.Helper()
	t.Parallel()
	l := &lab{t: t, url: testcluster.Start(t, 1, options...).URLs()[0], user: testcluster.User}
	var err error
	l.Client, err = client.New(client.Config{URLs: []string{l.url}, User: l.user, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(l.Close)
	require.NoError(t, l.AddPathScope(t.Context(), "root", "lab"))
	return l
}

func (l *lab) args(args ...string) []string {
	return append(slices.Clone(args), "--url", l.url, "--user", l.user, "--password", testcluster.Password)
}

// dapple runs a command that must end with a code, and returns all that it prints.
func (l *lab) dapple(code int, args ...string) string {
	l.t.Helper()
	var out, problems bytes.Buffer
	require.Equal(l.t, code, run(l.t.Context(), l.args(args...), &out, &problems), "%s%s", &out, &problems)
	return out.String() + problems.String()
}

// addRSE adds an RSE with the paths SCOPE/NAME, and gives root a quota.
func (l *lab) addRSE(rse, address string) {
	l.t.Helper()
	l.addRSEWith(rse, address, client.RSESettings{PathAlgorithm: client.PathsByScope})
}

func (l *lab) addRSEWith(rse, address string, settings client.RSESettings) {
	l.t.Helper()
	u, err := url.Parse(address)
	require.NoError(l.t, err)
	port, _ := strconv.Atoi(u.Port())
	ctx, on := l.t.Context(), client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(l.t, l.AddRSE(ctx, rse, settings))
	require.NoError(l.t, l.AddProtocol(ctx, rse, client.Protocol{
		Scheme: u.Scheme, Hostname: u.Hostname(), Port: port, Prefix: u.Path, Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
	}))
	require.NoError(l.t, l.SetAccountLimit(ctx, "root", rse, -1))
}

// stock writes files to the disk of an RSE, registers them and attaches them to lab:all.
func (l *lab) stock(rse, disk, scope string, all tree) {
	l.t.Helper()
	all.write(l.t, filepath.Join(disk, scope))
	var added []client.NewFile
	for name, content := range all {
		added = append(added, client.NewFile{
			Scope: scope, Name: name, Bytes: uint64(len(content)),
			Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(content))), MD5: fmt.Sprintf("%x", md5.Sum([]byte(content))),
		})
	}
	l.register(rse, added...)
}

func (l *lab) register(rse string, added ...client.NewFile) {
	l.t.Helper()
	attachment := client.Attachment{Scope: "lab", Name: "all"}
	for _, f := range added {
		attachment.Children = append(attachment.Children, client.DIDName{Scope: f.Scope, Name: f.Name})
	}
	require.NoError(l.t, l.AddReplicas(l.t.Context(), rse, added))
	if err := l.AddDID(l.t.Context(), named("all"), "DATASET"); err != nil {
		require.ErrorIs(l.t, err, client.ErrConflict)
	}
	require.NoError(l.t, l.AttachMany(l.t.Context(), []client.Attachment{attachment}, true))
}

func named(name string) client.DIDName { return client.DIDName{Scope: "lab", Name: name} }

// states returns the states of the replicas below a DID, by NAME@RSE.
func (l *lab) states(dids ...client.DIDName) map[string]string {
	l.t.Helper()
	all := map[string]string{}
	for f, err := range l.ListReplicas(l.t.Context(), client.ReplicaQuery{DIDs: dids, AllStates: true}) {
		if errors.Is(err, client.ErrNotFound) {
			break
		}
		require.NoError(l.t, err)
		for rse, state := range f.States {
			all[f.Name+"@"+rse] = state
		}
	}
	return all
}

// hook may answer a request instead of the server, and returns whether it did.
type hook func(w http.ResponseWriter, r *http.Request) bool

// dav is a WebDAV server on a folder.
type dav struct {
	url, disk string
	hook      atomic.Pointer[hook]
	mu        sync.Mutex
	requests  []string
}

func (l *lab) addDAV(rse string) *dav {
	l.t.Helper()
	d := &dav{disk: l.t.TempDir()}
	files := &webdav.Handler{FileSystem: webdav.Dir(d.disk), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d.mu.Lock()
		d.requests = append(d.requests, r.Method+" "+r.URL.Path+" "+r.Header.Get("Range"))
		d.mu.Unlock()
		if h := d.hook.Load(); h == nil || *h == nil || !(*h)(w, r) {
			files.ServeHTTP(w, r)
		}
	}))
	l.t.Cleanup(server.Close)
	d.url = server.URL
	l.addRSE(rse, server.URL+"/")
	return d
}

func (d *dav) answer(h hook) { d.hook.Store(&h) }

// asked returns the requests since the last call.
func (d *dav) asked() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := d.requests
	d.requests = nil
	return all
}

func silent(_ http.ResponseWriter, r *http.Request) bool {
	_, _ = io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
	return true
}

// breakAfter sends the beginning of some content, and drops the connection.
func breakAfter(w http.ResponseWriter, content string, sent int) {
	w.Header().Set("Content-Length", strconv.Itoa(len(content)))
	_, _ = io.WriteString(w, content[:sent])
	w.(http.Flusher).Flush()
	panic(http.ErrAbortHandler)
}
