package custody

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// bridge runs today's commands and the mover of the previous release, and hands their requests to a run. It lives outside of the simulated
// time, which stands still while a run waits for the bridge.
type bridge struct {
	server   *httptest.Server
	home     string
	program  string // today's
	previous string // that of the previous release, or ""
	starts   chan *exec.Cmd
	ends     chan string // the output of the program
	calls    chan call
	closed   chan struct{}
	// beforeAnswer, if set, is called before a request reaches its server.
	beforeAnswer func(*http.Request)
}

// call is a request of an old mover, to the node or to a WebDAV server.
type call struct {
	request *http.Request
	body    []byte
	answer  *httptest.ResponseRecorder
	done    chan struct{}
}

func newBridge(t *testing.T, program string) *bridge {
	t.Helper()
	b := &bridge{home: t.TempDir(), program: program, starts: make(chan *exec.Cmd), ends: make(chan string), calls: make(chan call)}
	b.closed = make(chan struct{})
	b.server = httptest.NewServer(b)
	go func() {
		for cmd := range b.starts {
			output, _ := cmd.CombinedOutput() // a failed job is no failure of the run
			b.ends <- string(output)
		}
	}()
	return b
}

func (b *bridge) close() {
	close(b.starts)
	close(b.closed)
	b.server.Close()
}

func (b *bridge) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return
	}
	c := call{request, body, httptest.NewRecorder(), make(chan struct{})}
	select {
	case b.calls <- c:
	case <-b.closed:
		http.Error(w, "the run has ended", http.StatusGone)
		return
	case <-request.Context().Done():
		return
	}
	<-c.done
	maps.Copy(w.Header(), c.answer.Header())
	w.WriteHeader(c.answer.Code)
	_, _ = w.Write(c.answer.Body.Bytes()) // the mover may have ended
}

// runOldMover runs the real mover of the previous release to its end. Today's movers wait meanwhile, in the middle of their jobs.
// Only the old mover's own deletions are exempt from the ledger's checks: it may take nothing from the trash without a reason.
// Nothing is exempt from the guarantee.
func (r *run) runOldMover() {
	args := []string{"mover", "--once", "--parallel", "1", "--no-third-party", "--delete-quarantined", "1s", "--url", r.bridge.server.URL, "--user", root}
	args = append(args, pick(r, nil, []string{"--greedy"}, []string{"--greedy", "--no-copy"}, []string{"--no-delete"})...)
	args = append(args, "--folder", pick(r, r.base, r.base, r.onDisk(pick(r, r.disks...).name)))
	pick(r, r.endRule, r.endRule, r.addRule, r.moveRule, r.deleteReplica)() // else today's movers would leave it little work
	r.wait()
	r.observe()
	r.scan()
	if len(r.movers) == 0 {
		r.endAlibis()
	}
	before := r.takeStock()
	r.note("a mover of the previous release starts: %s", strings.Join(args[11:], " "))
	r.moversMayRead()
	r.overlook(r.homes...)
	output := r.serveProgram(exec.Command(r.bridge.previous, args...))
	r.note("it ends: %.2000s", output)
	var copied, deleted int
	if _, err := fmt.Sscanf(oldSummary.FindString(output), "%d copied, %d deleted", &copied, &deleted); err != nil {
		r.fail("harness", "the mover of the previous release has not worked: %s", output)
	}
	r.count("mover of the previous release: copied", copied)
	r.count("mover of the previous release: deleted", deleted)

	for _, d := range r.disks {
		clear(d.guarded)
	}
	for _, f := range r.files {
		clear(f.edits) // an old mover may declare an edited replica bad, which is an order to replace it
	}
	r.acceptOldDeletions(before)
	r.checkCustody()
}

var oldSummary = regexp.MustCompile(`\d+ copied, \d+ deleted`)

// acceptOldDeletions records what an old mover has done outside of the trash, and leaves its purges to the checks.
func (r *run) acceptOldDeletions(before stock) {
	found := r.readDisks()
	r.noteChanges(found)
	r.noteEntries(found)
	r.checkGuarantee(found)
	purged := map[string]string{}
	for place, data := range r.onDisks {
		if strings.Contains(place, trashFolder) && found[place] != data && !r.isMoved(place, found) {
			purged[place] = data
		}
	}
	r.onDisks = found
	maps.Copy(r.onDisks, purged)
	r.acceptDamage(before)
}

// serveProgram starts a program, answers its requests until it ends, and returns its output.
func (r *run) serveProgram(cmd *exec.Cmd) string { return r.serveProgramWith(cmd, func(call) {}) }

// serveProgramWith is serveProgram, and calls meanwhile before it delivers each response.
func (r *run) serveProgramWith(cmd *exec.Cmd, meanwhile func(call)) string {
	cmd.Env = environ.Dapple("DAPPLE_PASSWORD="+password, "XDG_CONFIG_HOME="+r.bridge.home, "XDG_CACHE_HOME="+r.bridge.home,
		"HTTP_PROXY="+r.bridge.server.URL, "NO_PROXY=", "no_proxy=", "GOMAXPROCS=1")
	r.bridge.starts <- cmd
	for {
		select {
		case output := <-r.bridge.ends:
			return output
		case c := <-r.bridge.calls:
			r.serveCall(cmd, c, meanwhile)
		}
	}
}

func (r *run) serveCall(cmd *exec.Cmd, c call, meanwhile func(call)) {
	defer close(c.done) // also if a check ends the run

	if r.bridge.beforeAnswer != nil {
		r.bridge.beforeAnswer(c.request)
	}
	if err := r.answer(c); err != nil {
		http.Error(c.answer, err.Error(), http.StatusBadGateway)
	}
	if cmd.Args[1] != "free" { // FUSE would give its original a new inode number, which free takes for a new file
		r.dropCache()
	}
	meanwhile(c)
}

var clockReading = regexp.MustCompile(`("mover_time"|"clock_us"):\d+`)

// answer passes on a request of an old mover. It replaces the readings of the mover's real clock by the simulated time.
func (r *run) answer(c call) error {
	time.Sleep(time.Millisecond)
	body := clockReading.ReplaceAll(c.body, fmt.Appendf(nil, `${1}:%d`, time.Now().UnixMicro()))
	address, send := *c.request.URL, r.serveWebDAV
	if !strings.HasSuffix(address.Hostname(), ".test") {
		query := address.Query()
		if query.Has("older_than") {
			query.Set("older_than", time.Now().UTC().Format(time.RFC3339Nano))
		}
		address.Scheme, address.Host, address.RawQuery, send = "http", nodeAddress, query.Encode(), r.server.RoundTrip
		dateNewFiles(r.base)
	}
	request, err := http.NewRequestWithContext(r.t.Context(), c.request.Method, address.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header = c.request.Header.Clone()
	request.Header.Del("Accept-Encoding") // the run reads the responses
	response, err := send(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	maps.Copy(c.answer.Header(), response.Header)
	c.answer.WriteHeader(response.StatusCode)
	_, err = io.Copy(c.answer, response.Body)
	if bytes.Contains(c.answer.Body.Bytes(), []byte("ReplicaIsLocked")) { // the program waits for the node to end a rule
		r.wait()
	}
	if *logFlag {
		r.note("    program: %s %s %.400s gets %d %.600s", request.Method, address.RequestURI(), body, response.StatusCode, c.answer.Body)
	}
	return err
}
