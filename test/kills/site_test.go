//go:build !windows

package kills

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

const (
	day = 24 * time.Hour
	// patience bounds the wait for what must happen. It is much longer than that takes, also on a busy machine.
	patience = time.Minute
)

// setting says in which surroundings a row runs.
type setting struct {
	// onNginx puts the RSEs on nginx, except for a catalogued folder.
	onNginx bool
	// level, if set, is the feature level of the cluster.
	level uint64
}

// site is a node with its storage and one administrator. Commands run in the folder top:
//
//	rses/NAME/   the files of the RSE with that name, in lower case
//	source/      files to upload, which belong to no RSE
type site struct {
	setting
	t   *testing.T
	top string
	// program runs the commands, and password is that of root.
	program, password string
	// api goes to the node, and the commands go to front, which serves proxy.
	api   *client.Client
	front *httptest.Server
	proxy *proxy
	clock clock
	// webRoot is the URL of the folder rses on nginx, or "".
	webRoot string
}

func newSite(t *testing.T, in setting) *site {
	t.Helper()
	s := newEmptySite(t, in)
	s.connect(testcluster.Start(t, 1, s.configure).URLs()[0])
	return s
}

// newEmptySite returns a site that has no node yet.
func newEmptySite(t *testing.T, in setting) *site {
	t.Helper()
	top, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	s := &site{setting: in, t: t, top: top, program: *programFlag, password: testcluster.Password}
	require.NoError(t, os.Mkdir(s.path("rses"), 0o755))
	if in.onNginx {
		s.webRoot = teststorage.StartNginx(t, s.path("rses"), "")
	}
	return s
}

// connect lets the test and the commands reach a node.
func (s *site) connect(nodeURL string) {
	s.t.Helper()
	var toNode http.RoundTripper = &s.clock
	if s.level != 0 {
		toNode = hideOldLevel{toNode}
	}

	var err error
	s.api, err = client.New(client.Config{URLs: []string{nodeURL}, User: testcluster.User, Password: s.password, Account: "root", Transport: toNode})
	require.NoError(s.t, err)
	s.t.Cleanup(s.clock.toNode.CloseIdleConnections)

	address, err := url.Parse(nodeURL)
	require.NoError(s.t, err)
	forward := testproxy.To(address)
	forward.Transport = toNode
	forward.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // a killed command leaves requests unfinished
	s.proxy = &proxy{node: forward}
	s.front = httptest.NewServer(s.proxy)
	s.t.Cleanup(s.front.Close)
}

func (s *site) configure(cfg *node.Config) {
	cfg.Now = s.clock.now
	cfg.Logins.TokenLifetime = 100 * day
	cfg.Console = false
	cfg.RuleInterval = 10 * time.Millisecond
	if level := cmp.Or(s.level, *levelFlag); level != 0 {
		cfg.FeatureLevel, cfg.ServeOldLevels = &level, true
	}
}

func (s *site) path(below string) string { return filepath.Join(s.top, below) }

// write writes a file, and dates it relative to now.
func (s *site) write(name, content string, fromNow time.Duration) {
	s.t.Helper()
	require.NoError(s.t, os.MkdirAll(filepath.Dir(s.path(name)), 0o755))
	require.NoError(s.t, os.WriteFile(s.path(name), []byte(content), 0o644))
	require.NoError(s.t, os.Chtimes(s.path(name), time.Time{}, time.Now().Add(fromNow)))
}

// rot changes the first byte of a stored file, and leaves its size and time.
func (s *site) rot(place string) {
	s.t.Helper()
	name := s.path("rses/" + place)
	info, err := os.Stat(name)
	require.NoError(s.t, err)

	require.NoError(s.t, os.WriteFile(name, []byte(rotten(s.readDisks()[place])), 0o644))
	require.NoError(s.t, os.Chtimes(name, time.Time{}, info.ModTime()))
	s.t.Logf("%s rots", place)
}

func rotten(content string) string { return "~" + content[1:] }

// newFolder makes an empty folder for an RSE, and returns its path, or its URL on nginx.
func (s *site) newFolder(rse string) string {
	s.t.Helper()
	folder := strings.ToLower(rse)
	require.NoError(s.t, os.Mkdir(s.path("rses/"+folder), 0o755))
	if s.onNginx {
		return s.webRoot + folder
	}
	return s.path("rses/" + folder)
}

func (s *site) hasCataloguedFolder() bool {
	_, err := os.Stat(s.path("rses/data"))
	return err == nil
}

func (s *site) addBackup() {
	s.t.Helper()
	s.must("rse add " + backupRSE + " " + s.newFolder(backupRSE))
	s.makeGreedy(backupRSE)
}

// addMain adds an RSE that is not deterministic, as put --replace needs it.
func (s *site) addMain() {
	s.t.Helper()
	place, add := s.newFolder(mainRSE), "rse add "+mainRSE+" "
	if s.onNginx {
		s.must(add + "--non-deterministic --protocol " + place)
	} else {
		s.must(add + "--non-deterministic --protocol file://" + place)
		s.must(add + place) // commands may then write there
	}
	require.NoError(s.t, s.api.SetAccountLimit(s.t.Context(), "root", mainRSE, -1))
	s.makeGreedy(mainRSE)
}

// makeGreedy lets movers evict each replica that no rule locks, and purge it at once if they may.
func (s *site) makeGreedy(rse string) {
	s.t.Helper()
	require.NoError(s.t, s.api.SetRSEAttribute(s.t.Context(), rse, "greedyDeletion", "true"))
}

// result is the outcome of a command. The code of a killed one is -1.
type result struct {
	code   int
	output string
}

// run runs a command to its end. If w is not nil, the proxy follows the command with it.
func (s *site) run(program, words string, w *watch) result {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()

	var output bytes.Buffer
	cmd := exec.CommandContext(ctx, program, strings.Fields(words)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.top, &output, &output
	cmd.Env = environ.Dapple("DAPPLE_URL="+s.front.URL, "DAPPLE_USER="+testcluster.User, "DAPPLE_PASSWORD="+s.password,
		"XDG_CONFIG_HOME="+s.path("config"), "XDG_CACHE_HOME="+s.path("cache"), "GOMAXPROCS=1")

	if w != nil {
		s.proxy.setWatch(w)
		defer s.proxy.setWatch(nil)
		defer s.front.CloseClientConnections()
	}
	require.NoError(s.t, cmd.Start())
	if w != nil {
		w.started <- cmd.Process
	}
	_ = cmd.Wait() // the caller judges the exit code

	r := result{cmd.ProcessState.ExitCode(), strings.TrimSpace(output.String())}
	s.t.Logf("dapple %s -> %d\n%s", words, r.code, r.output)
	require.NoError(s.t, ctx.Err(), "dapple %s does not end", words)
	return r
}

// must runs a command that has to succeed.
func (s *site) must(words string) {
	s.t.Helper()
	require.Zero(s.t, s.run(s.program, words, nil).code, "dapple %s", words)
}

// runMover lets a mover do all that is due, with greedy deletion. Its jobs may fail, because the oracle judges the outcome.
func (s *site) runMover() {
	s.t.Helper()
	m, err := mover.New(mover.Config{
		Client: s.api, Copy: true, Delete: true, Greedy: true, Once: true, Parallel: 2, Folders: []string{s.path("rses")},
		Logger: slog.New(slog.NewTextHandler(s.t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	require.NoError(s.t, err)
	require.NoError(s.t, m.Run(s.t.Context()))
}

// pass sets the node's clock ahead, by less than the week after which a node distrusts its clock.
func (s *site) pass(d time.Duration) {
	s.t.Helper()
	s.t.Logf("%s pass", d)
	s.clock.ahead.Add(int64(d))

	// The node accepts the new time before it dates a write, and looks for due rules after it.
	require.NoError(s.t, s.api.SetRSEAttribute(s.t.Context(), backupRSE, "ahead", s.clock.offset().String()))
}

// endLeases runs movers before and after the end of a killed command's leases.
func (s *site) endLeases() {
	s.t.Helper()
	s.runMover()
	s.pass(15 * time.Minute)
	s.runMover()
}

// passTimeOfTrash lets the default of trash_days pass.
func (s *site) passTimeOfTrash() {
	s.t.Helper()
	s.pass(4 * day)
	s.pass(4 * day)
}

func (s *site) expireTrash() {
	s.t.Helper()
	s.passTimeOfTrash()
	s.runMover()
}

// await runs movers until fault returns nil. One run may be too early, because the node carries out rules in the background.
func (s *site) await(fault func() error) {
	s.t.Helper()
	err := fault()
	for pause := 10 * time.Millisecond; err != nil && pause < patience/8; pause *= 2 {
		time.Sleep(pause)
		s.runMover()
		err = fault()
	}
	require.NoError(s.t, err, "the disks have %v", s.readDisks())
}
