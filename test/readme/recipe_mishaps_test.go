package readme

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// bench runs one shell after another in the same lab, so that a test can act on the disks and nodes in between.
type bench struct {
	t       *testing.T
	program string
	// top has the folders data, backup and nas.
	top     string
	cluster *testcluster.Cluster
	killer  *killer
	// cut ends the connections to the third node.
	cut func()
	// prelude begins each shell, and printed is the transcript of all.
	prelude, printed string
	// wanted are the contents that the user has written and not deleted, by a description.
	wanted files
	// camera is a file that a program keeps open.
	camera *os.File
}

func newBench(t *testing.T, program string, nodes int) *bench {
	t.Helper()
	top, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	require.NoError(t, os.Mkdir(top+"/nas", 0o755))
	b := &bench{t: t, program: program, top: top}
	b.cluster = testcluster.Start(t, max(nodes, 1), func(cfg *node.Config) {
		if cfg.NodeID == "node3" {
			cfg.ClusterAddr = testcluster.FreeAddress(t)
			b.cut = relay(t, cfg.ClusterAdvertise, cfg.ClusterAddr)
		}
	})
	b.killer = newKiller(t, b.cluster.URLs()[0], top+"/victim")
	b.prelude = fmt.Sprintf("cd %s; export XDG_CONFIG_HOME=%[1]s/config XDG_CACHE_HOME=%[1]s/cache DAPPLE_URL=http://127.0.0.1:8080; RULE=$(cat rule 2> /dev/null)", top)
	return b
}

// run plays lines, and returns what they print. Port 8080 leads to the first node, and 8081 and 8082 to the others.
func (b *bench) run(lines ...line) (printed string) {
	b.t.Helper()
	lines = slices.Concat([]line{{command: b.prelude}}, lines, []line{{command: "echo $RULE > rule"}})
	urls := append([]string{b.killer.url}, b.cluster.URLs()[1:]...)
	for i, text := range play(b.t, b.program, urls, lines) {
		printed += text
		b.printed += "$ " + lines[i].command + "\n" + text
	}
	return printed
}

// requireWantedContents looks for each wanted content on the disks, outside the trash.
func (b *bench) requireWantedContents() {
	b.t.Helper()
	var found []string
	for _, disk := range []string{"data", "backup", "nas"} {
		stored, _ := readFolder(b.t, b.top+"/"+disk)
		found = slices.AppendSeq(found, maps.Values(stored))
	}
	for name, content := range b.wanted {
		require.Contains(b.t, found, content, "%s is gone\n%s", name, b.printed)
	}
}

// mishap is something that goes wrong while the user follows the recipes. Each function may be nil.
type mishap struct {
	name  string
	nodes int
	// hindersRecipes is set if the recipes may be unable to finish.
	hindersRecipes bool
	begin, end     func(*bench)
	// beforeEach runs before each recipe, and gets the present name of the files' folder.
	beforeEach func(b *bench, folder string)
}

var mishaps = []mishap{
	{name: "no mishap"},
	{name: "new, edited, open and damaged files", hindersRecipes: true, begin: addTroubledFiles, beforeEach: doTodaysWork, end: closeCamera},
	{name: "dead disk", hindersRecipes: true, begin: func(b *bench) { b.run(line{command: "rm -r backup; mkdir backup"}) }},
	{name: "cut-off node", nodes: 3, begin: cutOffNode},
	{name: "kills", begin: killAtEachStep, end: outlastLeases},
}

// addTroubledFiles adds and copies three files. It then damages both copies of one, and opens another.
func addTroubledFiles(b *bench) {
	b.run(line{command: "for f in log movie rotten; do echo $f > data/day2/$f; touch -d 2019-03-01 data/day2/$f; done; dapple add data lab:all; dapple rule wait lab:all"})
	for _, disk := range []string{"backup", "nas"} {
		require.FileExists(b.t, b.top+"/"+disk+"/lab/day2/rotten", b.printed)
		b.run(line{command: "echo ROTTEN > " + disk + "/lab/day2/rotten; touch -d 2019-03-01 " + disk + "/lab/day2/rotten"})
	}
	b.wanted["rotten"], b.wanted["log"] = "rotten\n", "log\n"
	var err error
	b.camera, err = os.OpenFile(b.top+"/data/day2/movie", os.O_WRONLY|os.O_APPEND, 0)
	require.NoError(b.t, err)
}

// doTodaysWork makes a new file, and edits an old one.
func doTodaysWork(b *bench, folder string) {
	name := fmt.Sprint("new", len(b.printed))
	b.run(line{command: fmt.Sprintf("echo %[2]s > %[1]s/%[2]s; echo %[2]s >> %[1]s/log", folder, name)})
	b.wanted[name] = name + "\n"
	b.wanted["log"] += name + "\n"
}

func closeCamera(b *bench) {
	_, err := b.camera.WriteString("last frame\n")
	require.NoError(b.t, err)
	require.NoError(b.t, b.camera.Close())
	b.wanted["movie"] = "movie\nlast frame\n"
}

// relay passes the connections to an address on to another, until the returned function is called.
func relay(t *testing.T, from, to string) (cut func()) {
	t.Helper()
	listener, err := net.Listen("tcp", from)
	require.NoError(t, err)
	ctx, cut := context.WithCancel(t.Context())
	context.AfterFunc(ctx, func() { listener.Close() })
	pass := func(to, from net.Conn) {
		context.AfterFunc(ctx, func() { to.Close() })
		_, _ = io.Copy(to, from)
		to.Close()
	}
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			if far, err := net.Dial("tcp", to); err != nil {
				near.Close()
			} else {
				go pass(near, far)
				go pass(far, near)
			}
		}
	}()
	return cut
}

// cutOffNode ends the connections of the other nodes to the third, and makes it the first node that commands ask.
func cutOffNode(b *bench) {
	b.run(line{command: "dapple cluster transfer-leader node1"}, // a leader would keep its own connections
		line{command: "DAPPLE_PASSWORD=" + testcluster.Password + " dapple did show lab:all --url http://127.0.0.1:8082 --user " + testcluster.User}) // the node has caught up
	b.cut()
	b.prelude += "; export DAPPLE_URL=http://127.0.0.1:8082,http://127.0.0.1:8080,http://127.0.0.1:8081 DAPPLE_USER=" + testcluster.User + " DAPPLE_PASSWORD=" + testcluster.Password
}

// killAtEachStep makes the shell repeat each command that gives up content, until the killer lets it finish.
// The file victim is never empty, or a late request of a killed process would get a lease of the full length.
func killAtEachStep(b *bench) {
	b.prelude += `
dapple() {
	case "$*" in free*|"did rename"*|"did delete"*|*--accept*) ;; *) command dapple "$@"; return; esac
	while sh -c 'echo $$ > next-victim; mv next-victim victim; exec dapple "$@"' sh "$@"; [ $? = 137 ]; do :; done
	rm victim
}`
}

// victimLease is how long a process that may be killed holds a job.
const victimLease = 3 * time.Second

// outlastLeases waits until the jobs of the last killed process are free again. No request tells when that is.
func outlastLeases(b *bench) {
	require.Positive(b.t, b.killer.countKills(), b.printed)
	time.Sleep(victimLease + time.Second)
}

// killer is a proxy to a node. While a file holds the id of a process, it kills that process at each request that
// has not been its end before. It leaves out GET requests, which are no steps.
type killer struct {
	url, victimFile string
	proxy           http.Handler

	mu sync.Mutex
	// fatal has the steps at which a process was killed, and made counts the requests of the present victim.
	fatal          map[string]bool
	made           map[string]int
	victim, killed int
}

func newKiller(t *testing.T, target, victimFile string) *killer {
	t.Helper()
	address, err := url.Parse(target)
	require.NoError(t, err)
	k := &killer{victimFile: victimFile, proxy: testproxy.To(address), fatal: map[string]bool{}}
	server := httptest.NewServer(k)
	t.Cleanup(server.Close)
	k.url = server.URL
	return k
}

func (k *killer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	text, _ := os.ReadFile(k.victimFile)
	if victim, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && r.Method != http.MethodGet {
		if k.kills(victim, fmt.Sprint(r.Method, r.URL.Path, namesInBody.FindAllString(string(body), -1))) {
			http.Error(w, "killed", http.StatusTeapot)
			return
		}
		// The next run would wait for the leases of this one.
		body = bytes.ReplaceAll(body, []byte(`"seconds":600`), fmt.Appendf(nil, `"seconds":%3d`, victimLease/time.Second))
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	k.proxy.ServeHTTP(w, r)
}

var namesInBody = regexp.MustCompile(`"name":"[^"]*"`)

// mostRepeats is how many equal requests of a process count as different steps. A command that polls makes more.
const mostRepeats = 4

// kills reports whether the victim is dead, after killing it if this request is a new step.
func (k *killer) kills(victim int, request string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if victim != k.victim {
		k.victim, k.made = victim, map[string]int{}
	}
	k.made[request]++
	if step := fmt.Sprint(request, min(k.made[request], mostRepeats)); k.killed != victim && !k.fatal[step] {
		if process, err := os.FindProcess(victim); err == nil && process.Kill() == nil {
			k.fatal[step], k.killed = true, victim
		}
	}
	return k.killed == victim
}

func (k *killer) countKills() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.fatal)
}

// The node that is cut off still lists rules that keep the copies for good.
func TestFreeBelievesNoCutOffNode(t *testing.T) {
	testrun.Slow(t)
	program := sharedProgram(t)
	b := newBench(t, program, 3)
	b.run(append(setUpLab(b.top+"/nas"), line{command: `dapple rule move $RULE '(*)\DATA\in_place'; dapple free 'data/day2/a summary' --yes`})...)
	require.NoFileExists(t, b.top+"/data/day2/a summary", b.printed)
	cutOffNode(b)
	b.run(line{command: "DAPPLE_URL=http://127.0.0.1:8080,http://127.0.0.1:8081 dapple did meta lab:all lifetime=864000 --yes"})
	require.Contains(t, b.run(line{command: "dapple free data --yes"}), "has an end")

	// Without any sign of a leader, the node serves only local reads, from its old state.
	b.cluster.StopNode(0)
	b.cluster.StopNode(1)
	b.run(line{command: `export DAPPLE_URL=http://127.0.0.1:8082; until dapple did show lab:all --consistency local --json | grep -q '"expired_at":null'; do :; done`},
		line{command: "dapple free data --yes"})
	require.FileExists(t, b.top+"/data/day2/raw.dat", b.printed)
}
