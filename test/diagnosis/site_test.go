package diagnosis

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const patience, poll = time.Minute, 100 * time.Millisecond

var (
	folder  string
	program = sync.OnceValues(func() (string, error) { return testrun.Program(folder) })
)

func TestMain(m *testing.M) {
	var err error
	if folder, err = os.MkdirTemp("", "dapple-diagnosis-"); err != nil {
		panic(err)
	}
	code := m.Run()
	os.RemoveAll(folder)
	os.Exit(code)
}

// site is a cluster of real nodes with an operator's home folder.
type site struct {
	*testnode.Cluster
	t             *testing.T
	program, home string
	root          string // root's token
}

// newSite returns a cluster whose nodes do not run yet.
func newSite(t *testing.T, size int, flags ...string) *site {
	t.Helper()
	testrun.Slow(t)
	path, err := program()
	require.NoError(t, err)

	s := &site{t: t, program: path, home: t.TempDir()}
	s.Cluster, err = testnode.NewCluster(path, t.TempDir(), size, flags...)
	require.NoError(t, err)
	s.CloseAfter(t)
	return s
}

func (s *site) start() {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	require.NoError(s.t, s.Start(ctx))
	if s.root == "" {
		s.root = s.logIn("root", testnode.User)
	}
}

// awaitVoters waits until every node knows that all have a vote.
func (s *site) awaitVoters() {
	s.t.Helper()
	for node := range s.Members {
		require.Eventually(s.t, func() bool {
			_, metrics := s.send(node, "", "GET /metrics", "")
			return strings.Contains(metrics, fmt.Sprintf("\ndapple_cluster_voters %d\n", len(s.Members)))
		}, patience, poll)
	}
}

func (s *site) logIn(account, user string) string {
	s.t.Helper()
	token, err := testnode.LogIn(s.t.Context(), http.DefaultClient, s.Members[0].URL(), account, user)
	require.NoError(s.t, err)
	return token
}

// addAccount adds an account with a login and a scope of its name, and returns its token.
func (s *site) addAccount(name string) string {
	s.t.Helper()
	token := s.addLogin(name, "USER")
	s.must("POST /accounts/"+name+"/scopes/"+name, "")
	return token
}

// addLogin adds an account of a type with a login of its name, and returns its token.
func (s *site) addLogin(name, kind string) string {
	s.t.Helper()
	s.must("POST /accounts/"+name, `{"type": "`+kind+`", "email": "a@example.org"}`)
	s.must("POST /accounts/"+name+"/identities",
		fmt.Sprintf(`{"identity": %q, "authtype": "USERPASS", "email": "a@example.org", "password": %q}`, name, testnode.Password))
	return s.logIn(name, name)
}

// addFiles registers files with long names in a scope.
func (s *site) addFiles(scope string, count int) {
	s.t.Helper()
	s.must("POST /rses/DISK", "{}")
	for first := 0; first < count; first += 2000 {
		files := make([]string, 2000)
		for i := range files {
			files[i] = fmt.Sprintf(`{"scope": %q, "name": "%0200d", "bytes": 1, "adler32": "00000001"}`, scope, first+i)
		}
		s.must("POST /replicas", `{"rse": "DISK", "files": [`+strings.Join(files, ",")+`]}`)
	}
}

// open sends a request such as "GET /ping" to a node. header has pairs of name and value.
func (s *site) open(ctx context.Context, node int, token, line string, body io.Reader, header ...string) (*http.Response, error) {
	method, path, _ := strings.Cut(line, " ")
	request, err := http.NewRequestWithContext(ctx, method, s.Members[node].URL()+path, body)
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-Rucio-Auth-Token", token)
	request.Header.Set("Accept-Encoding", "identity")
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}
	return http.DefaultClient.Do(request)
}

// send returns the status and body of a response, or 0 and the error.
func (s *site) send(node int, token, line, body string, header ...string) (status int, text string) {
	response, err := s.open(s.t.Context(), node, token, line, strings.NewReader(body), header...)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(content)
}

// must sends a request of root to the first node, and repeats it while the cluster is busy.
func (s *site) must(line, body string) string {
	s.t.Helper()
	key := fmt.Sprint(time.Now().UnixNano())
	for end := time.Now().Add(patience); ; time.Sleep(poll) {
		status, text := s.send(0, s.root, line, body, "Idempotency-Key", key)
		if status < 503 || time.Now().After(end) {
			require.True(s.t, status == 200 || status == 201, "%s: %d %s", line, status, text)
			return text
		}
	}
}

// dapple runs a command as root at some nodes, and returns its exit code and its output.
func (s *site) dapple(urls string, args ...string) (code int, output string) {
	s.t.Helper()
	return s.dappleAs(testnode.User, testnode.Password, urls, args...)
}

func (s *site) dappleAs(user, password, urls string, args ...string) (code int, output string) {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), s.program, args...)
	cmd.Dir = s.home
	cmd.Env = environ.Dapple("HOME="+s.home, "XDG_CONFIG_HOME="+s.home, "DAPPLE_URL="+urls, "DAPPLE_USER="+user, "DAPPLE_PASSWORD="+password)
	var out, problems bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &problems
	if err := cmd.Run(); err != nil {
		return cmd.ProcessState.ExitCode(), out.String() + problems.String()
	}
	return 0, out.String()
}

func (s *site) mustDapple(node int, args ...string) string {
	s.t.Helper()
	code, output := s.dapple(s.Members[node].URL(), args...)
	require.Zero(s.t, code, output)
	return output
}

type load struct {
	Name, Busiest             string
	Requests, Failed, Running int
	ClientErrors              int `json:"client_errors"`
	Seconds                   float64
}

type top struct {
	Accounts, Routes, Members []load
	Missed                    []struct{ Name, Reason string }
}

func (s *site) top(node int) (shown top) {
	s.t.Helper()
	require.NoError(s.t, json.Unmarshal([]byte(s.mustDapple(node, "cluster", "top", "--json", "--limit=0")), &shown))
	return shown
}

func named(loads []load, name string) load {
	for _, l := range loads {
		if l.Name == name {
			return l
		}
	}
	return load{}
}

// awaitLog waits until the log of a node has a text, and returns the log.
func (s *site) awaitLog(node int, text string) (log string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool {
		content, _ := os.ReadFile(s.Members[node].Log())
		log = string(content)
		return strings.Contains(log, text)
	}, patience, poll, "the log lacks %s", text)
	return log
}

// write creates a file in the home folder, and returns its path.
func (s *site) write(name, content string) string {
	s.t.Helper()
	path := filepath.Join(s.home, name)
	require.NoError(s.t, os.WriteFile(path, []byte(content), 0o600))
	return path
}
