package readme

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const (
	applicationGuide = "docs/start/first-application.md"
	// clusterPatience bounds each wait for the cluster.
	clusterPatience = 3 * time.Minute
)

// guideBlock returns the guide's block of code in a language.
func guideBlock(t *testing.T, language string) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join("../..", applicationGuide))
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(page), "```"+language+"\n")
	require.True(t, found, language)
	code, _, _ := strings.Cut(rest, "```")
	return code
}

// The guide's Go program, and the same steps in Python, finish although their token expires, and the leader dies before
// it has responded to a write. Two days later they and the guide's upload work as before, and their file has got no
// rule. The guide's last command takes their rights away.
func TestFirstApplication(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts real processes")
	}
	python := testrun.Python(t)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir+"/dapple", os.DirFS("../../python/dapple")))
	require.NoError(t, os.WriteFile(dir+"/app.py", []byte(guideBlock(t, "python")), 0o600))
	require.NoError(t, os.WriteFile(dir+"/app.go", []byte(guideBlock(t, "go")), 0o600))
	register, err := os.ReadFile("testdata/register.py")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(dir+"/register.py", register, 0o600))
	out, err := exec.Command("go", "build", "-o", dir+"/app", dir+"/app.go").CombinedOutput()
	require.NoError(t, err, string(out))

	c := startProcesses(t)
	// The upload of an ordinary account does get a rule, which shows when the leader has looked at the first day's files.
	lines := slices.Insert(sessions(t, applicationGuide), 1, line{command: "cd " + dir})
	lines = append(lines, line{
		command: "dapple rse add DISK && dapple account add joe && dapple account identity joe joe --new-password-file pipeline.password && " +
			"dapple scope add joe --owner joe && dapple account quota joe DISK=1GB",
	})
	for i, printed := range play(t, c.program, c.urls, lines) {
		checkPrinted(t, lines[i], printed)
	}
	password, err := os.ReadFile(dir + "/pipeline.password")
	require.NoError(t, err)
	joe, app := c.clientOf("joe", string(password)), c.clientOf("pipeline", string(password))
	runAll := func() {
		upload := []line{lines[0], lines[1], {command: python + " app.py"}}
		require.Equal(t, guideBlock(t, "text"), play(t, c.program, c.urls, upload)[2])
		for _, program := range [][]string{{python, "register.py"}, {"./app"}} {
			require.Equal(t, "part1.txt the text of part 1\n", c.runWithFaults(dir, program))
			_, err := app.GetDID(t.Context(), client.DIDName{Scope: "pipeline", Name: "part1.txt"})
			require.ErrorIs(t, err, client.ErrNotFound)
		}
	}
	runAll()
	require.NoError(t, joe.AddReplicas(t.Context(), "DISK", []client.NewFile{{Scope: "joe", Name: "f", Bytes: 1}}))

	c.Kill()
	c.ahead = 48 * time.Hour
	c.start()
	require.Eventually(t, func() bool {
		for _, err := range joe.ListRules(t.Context(), map[string]string{"account": "joe"}) {
			return err == nil
		}
		return false
	}, clusterPatience, 500*time.Millisecond)
	kept := client.DIDName{Scope: "pipeline", Name: "part0.txt"}
	require.NoError(t, app.DeleteReplicas(t.Context(), "LOCAL", []client.DIDName{kept}), "the replica is there, and no rule locks it")
	runAll()

	removal := []line{lines[0], {command: "dapple account remove-application pipeline LOCAL"}}
	require.Empty(t, play(t, c.program, c.urls, removal)[1])
	require.ErrorIs(t, app.DeleteReplicas(t.Context(), "LOCAL", []client.DIDName{kept}), client.ErrDenied)
}

// processCluster is three real nodes with short-lived tokens.
type processCluster struct {
	*testnode.Cluster
	t       *testing.T
	program string
	urls    []string
	// ahead is added to the clock of a node that starts.
	ahead time.Duration
}

func startProcesses(t *testing.T) *processCluster {
	t.Helper()
	program, err := testrun.ProgramWithClock(t.TempDir())
	require.NoError(t, err)
	nodes, err := testnode.NewCluster(program, t.TempDir(), 3, "--token-lifetime", "5s")
	require.NoError(t, err)
	nodes.CloseAfter(t)
	c := &processCluster{Cluster: nodes, t: t, program: program, urls: nodes.URLs()}
	c.start()
	return c
}

// start starts the nodes that do not run. They have the guide's password.
func (c *processCluster) start() {
	for _, m := range c.Members {
		m.Env = []string{"DAPPLE_ROOT_PASSWORD=" + testcluster.Password, testrun.ClockAhead(c.ahead)}
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), clusterPatience)
	defer cancel()
	require.NoError(c.t, c.Start(ctx))
}

func (c *processCluster) clientOf(user, password string) *client.Client {
	api, err := client.New(client.Config{URLs: c.urls, User: user, Password: strings.TrimSpace(password), Attempts: 20})
	require.NoError(c.t, err)
	c.t.Cleanup(api.Close)
	return api
}

// awaitLeader returns the index of the leader, once all three nodes vote.
func (c *processCluster) awaitLeader() int {
	root := c.clientOf(testcluster.User, testcluster.Password)
	require.Eventually(c.t, func() bool {
		status, err := root.ClusterStatus(c.t.Context())
		return err == nil && status.Voters.Total == len(c.Members)
	}, clusterPatience, 200*time.Millisecond)
	login, err := root.LogIn(c.t.Context())
	require.NoError(c.t, err)
	ctx, cancel := context.WithTimeout(c.t.Context(), clusterPatience)
	defer cancel()
	leader, err := testnode.AwaitLeader(ctx, login.Token, c.urls)
	require.NoError(c.t, err)
	return leader
}

// runWithFaults runs a program against one host name per node, the leader's first, and returns its output. The leader
// is killed when the first POST has been applied. The first PUT arrives after its token has expired. The responses to
// that POST and to the first DELETE are lost, and only an idempotency key lets a DELETE succeed twice.
func (c *processCluster) runWithFaults(dir string, program []string) string {
	leader := c.awaitLeader()
	var killed, expired, lost atomic.Bool
	var hosts []string
	for i := range c.Members {
		node := &url.URL{Scheme: "http", Host: c.Members[(leader+i)%len(c.Members)].HTTP}
		proxy := &httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) {
				r.SetURL(node)
				if r.In.Method == http.MethodPut && !expired.Swap(true) {
					c.awaitExpiry(r.In.Header.Get("X-Rucio-Auth-Token"))
				}
			},
			ModifyResponse: func(r *http.Response) error {
				if r.StatusCode == http.StatusCreated && !killed.Swap(true) {
					_ = c.Members[leader].Stop(os.Kill)
					return net.ErrClosed
				}
				if r.StatusCode == http.StatusOK && r.Request.Method == http.MethodDelete && !lost.Swap(true) {
					return net.ErrClosed
				}
				return nil
			},
			ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }, // drops the connection
		}
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.%d:0", i+1))
		if err != nil {
			c.t.Skipf("the loopback interface lacks three addresses: %v", err)
		}
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: proxy, ReadHeaderTimeout: clusterPatience}}
		server.Start()
		c.t.Cleanup(server.Close)
		hosts = append(hosts, server.URL)
	}
	cmd := exec.CommandContext(c.t.Context(), program[0], program[1:]...)
	cmd.Dir, cmd.Env = dir, environ.Dapple("DAPPLE_URL="+strings.Join(hosts, ","), "no_proxy=127.0.0.1,127.0.0.2,127.0.0.3")
	out, err := cmd.CombinedOutput()
	require.NoError(c.t, err, "%s: %s", program, out)
	require.True(c.t, killed.Load() && expired.Load() && lost.Load(), "%s has met all faults", program)
	c.start()
	return string(out)
}

func (c *processCluster) awaitExpiry(token string) {
	api, err := client.New(client.Config{URLs: c.urls, Token: token})
	if !assert.NoError(c.t, err) {
		return
	}
	defer api.Close()
	assert.Eventually(c.t, func() bool {
		_, err := api.LogIn(c.t.Context())
		return errors.Is(err, client.ErrUnauthenticated)
	}, clusterPatience, 200*time.Millisecond)
}
