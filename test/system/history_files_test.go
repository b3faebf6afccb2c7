package system

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

const (
	fileScope = "files"
	// sharedFile is the file that three writers overwrite.
	sharedFile = "shared"
	// revocable is the number of logins. A test must leave one of them valid.
	revocable = 7
)

// fileState is a file with replicas at the RSEs FILES0 and FILES1. The version of a missing replica is 0, and so is the
// content of a missing file.
type fileState struct {
	content  int
	versions [2]uint64
}

// fileInput is an operation on a file, or on a login. The kinds are read, register, replace, delete, keep (a deletion
// with keep_copies=1), revoke, and use (a write with the login).
type fileInput struct {
	object, kind string
	rse, content int
	version      uint64
}

// fileOutput has the status of a write, and the version that it has returned. state is the result of a read.
type fileOutput struct {
	status  int
	version uint64
	state   fileState
}

// fileModel says what the manual promises for files and logins. A login has the content 1 once it is revoked.
var fileModel = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := map[string][]porcupine.Operation{}
		for _, o := range history {
			parts[o.Input.(fileInput).object] = append(parts[o.Input.(fileInput).object], o)
		}
		return slices.Collect(maps.Values(parts))
	},
	Init: func() any { return fileState{} },
	Step: func(state, input, output any) (bool, any) {
		s, in, out := state.(fileState), input.(fileInput), output.(fileOutput)
		switch in.kind {
		case "read":
			return out.state == s, s
		case "revoke":
			return true, fileState{content: 1}
		case "use":
			return (out.status == http.StatusUnauthorized) == (s.content == 1), s
		case "delete", "keep":
			return s.delete(in, out)
		default:
			return s.register(in, out)
		}
	},
}

func (s fileState) delete(in fileInput, out fileOutput) (bool, fileState) {
	switch last := s.versions[1-in.rse] == 0; {
	case s.versions[in.rse] == 0:
		return out.status == http.StatusNotFound, s
	case last && in.kind == "keep":
		return out.status == http.StatusPreconditionFailed, s
	case last:
		s.content = 0
	}
	s.versions[in.rse] = 0
	return out.status == http.StatusOK, s
}

func (s fileState) register(in fileInput, out fileOutput) (bool, fileState) {
	has, differs := s.versions[in.rse], s.content != 0 && s.content != in.content
	switch replaces := in.kind == "replace"; {
	case replaces && (has == 0 || differs && has != in.version):
		return out.status == http.StatusPreconditionFailed, s
	case !replaces && differs:
		return out.status == http.StatusConflict, s
	case !replaces && has != 0:
		return out.status == http.StatusCreated && out.version == has, s
	}
	advances := out.version > max(s.versions[0], s.versions[1])
	if differs {
		s.versions = [2]uint64{}
	}
	s.content, s.versions[in.rse] = in.content, out.version
	return out.status == http.StatusCreated && advances, s
}

// fileHistory runs clients that register, replace and delete a few files at random nodes, write with logins that get
// revoked, and overwrite one stored file.
type fileHistory struct {
	t       *testing.T
	nodes   []*client
	start   time.Time
	stopped atomic.Bool
	clients sync.WaitGroup
	// tokens are logins of root. revoked counts those whose revocation has begun.
	tokens  []string
	revoked atomic.Int64

	mu  sync.Mutex
	all []porcupine.Operation
	// seen counts the outcomes, such as "keep 412".
	seen map[string]int
}

func startFileHistory(t *testing.T, nodes []*client) *fileHistory {
	t.Helper()
	h := &fileHistory{t: t, nodes: nodes, start: time.Now(), seen: map[string]int{}}
	nodes[0].prepare(t, fileScope, "FILES0")
	nodes[0].addRSE(t, "FILES1", "other.example")
	for range revocable {
		h.tokens = append(h.tokens, loginAt(t, nodes[0].base).token)
	}
	require.Equal(t, http.StatusCreated, h.write(fileInput{object: sharedFile, kind: "register", content: 1}, true).status)
	run := func(step func()) {
		h.clients.Go(func() {
			for !h.stopped.Load() && t.Context().Err() == nil {
				step()
			}
		})
	}
	for range 6 {
		run(h.changeAFile)
	}
	run(h.useALogin)
	run(h.overwriteTogether)
	t.Cleanup(h.clients.Wait)
	return h
}

// finish waits until the history has every outcome, stops the clients, and checks the history.
func (h *fileHistory) finish() {
	h.t.Helper()
	wanted := []string{"replace 201", "replace 412", "keep 200", "keep 412", "delete 200", "register 409", "use 201", "use 401", "overwritten"}
	require.Eventually(h.t, func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		return !slices.ContainsFunc(wanted, func(outcome string) bool { return h.seen[outcome] < 3 })
	}, patience, 5*time.Millisecond, "an outcome is missing")
	h.stopped.Store(true)
	h.clients.Wait()
	h.t.Logf("outcomes: %v", h.seen)
	require.Equal(h.t, porcupine.Ok, porcupine.CheckOperationsTimeout(fileModel, h.all, checkTime), "the history of files is not linearizable")
}

// record runs an operation, and adds it to the history unless its status is 0.
func (h *fileHistory) record(in fileInput, do func() fileOutput) fileOutput {
	call := time.Since(h.start)
	out := do()
	back := time.Since(h.start)
	if out.status != 0 {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.all = append(h.all, porcupine.Operation{Input: in, Output: out, Call: int64(call), Return: int64(back)})
		h.seen[fmt.Sprint(in.kind, " ", out.status)]++
	}
	return out
}

// send sends a request to a random node with a new idempotency key, and returns the status 0 if that settles nothing.
// If insists is set, it repeats the request with that key until it is settled, or the test ends.
func (h *fileHistory) send(token, method, path string, body any, insists bool) (status int, answer []byte) {
	key := rand.Text()
	for h.t.Context().Err() == nil {
		node := h.nodes[mathrand.IntN(len(h.nodes))].once(key)
		if token != "" {
			node.token = token
		}
		ctx, cancel := context.WithTimeout(h.t.Context(), readTime)
		status, answer, err := node.do(ctx, method, path, body)
		cancel()
		if err == nil && status != http.StatusServiceUnavailable && status != http.StatusGatewayTimeout {
			return status, answer
		}
		time.Sleep(5 * time.Millisecond) // a dead node refuses at once
		if !insists {
			break
		}
	}
	return 0, nil
}

func (h *fileHistory) read(name string) (out fileOutput) {
	var answer []byte
	out.status, answer = h.send("", http.MethodPost, "/replicas/list", map[string]any{
		"dids": []any{map[string]string{"scope": fileScope, "name": name}}, "versions": true,
	}, true)
	var listed struct {
		MD5      string
		Versions map[string]uint64
	}
	if out.status == http.StatusOK && json.Unmarshal(answer, &listed) == nil {
		out.state.content, _ = strconv.Atoi(listed.MD5)
		out.state.versions = [2]uint64{listed.Versions["FILES0"], listed.Versions["FILES1"]}
	}
	return out
}

func (h *fileHistory) write(in fileInput, insists bool) (out fileOutput) {
	item := map[string]any{"scope": fileScope, "name": in.object}
	method, query := http.MethodDelete, ""
	switch in.kind {
	case "keep":
		query = "?keep_copies=1"
	case "replace":
		item["replace"], item["if_version"] = true, in.version
		fallthrough
	case "register":
		item["bytes"], item["md5"] = 1, fmt.Sprintf("%032d", in.content)
		method, query = http.MethodPost, "?versions=true"
	}
	var answer []byte
	out.status, answer = h.send("", method, "/replicas"+query, map[string]any{"rse": fmt.Sprint("FILES", in.rse), "files": []any{item}}, insists)
	var results []struct{ Version uint64 }
	if json.Unmarshal(answer, &results) == nil && len(results) == 1 {
		out.version = results[0].Version
	}
	return out
}

// changeAFile reads one of two files, and then changes it.
func (h *fileHistory) changeAFile() {
	kinds := []string{"register", "register", "register", "replace", "replace", "keep", "keep", "delete"}
	in := fileInput{object: fmt.Sprint("f", mathrand.IntN(2)), kind: kinds[mathrand.IntN(len(kinds))], rse: mathrand.IntN(2), content: 1 + mathrand.IntN(2)}
	read := h.record(fileInput{object: in.object, kind: "read"}, func() fileOutput { return h.read(in.object) })
	in.version = max(read.state.versions[in.rse], 1)
	h.record(in, func() fileOutput { return h.write(in, true) })
}

// useALogin writes with the login that was revoked last, or with the next one.
func (h *fileHistory) useALogin() {
	i := min(max(int(h.revoked.Load())-mathrand.IntN(2), 0), revocable-1)
	h.record(fileInput{object: fmt.Sprint("login", i), kind: "use"}, func() (out fileOutput) {
		out.status, _ = h.send(h.tokens[i], http.MethodPost, "/dids/"+fileScope+"/"+rand.Text(), map[string]string{"type": "DATASET"}, false)
		return out
	})
}

// revokeNext revokes one more login, and returns once that is acknowledged.
func (h *fileHistory) revokeNext() {
	h.t.Helper()
	i := h.revoked.Add(1) - 1
	out := h.record(fileInput{object: fmt.Sprint("login", i), kind: "revoke"}, func() (out fileOutput) {
		out.status, _ = h.send("", http.MethodPost, "/auth/revoke", map[string]string{"token": h.tokens[i]}, true)
		return out
	})
	require.Equal(h.t, http.StatusOK, out.status)
}

// overwriteTogether lets three writers overwrite one stored file by the manual's three steps. One of them stores the
// content that the file has already. Once each has got 201, the catalogue must describe the stored content.
func (h *fileHistory) overwriteTogether() {
	var stored atomic.Int64
	var writers sync.WaitGroup
	for content := 1; content <= 3; content++ {
		writers.Go(func() {
			for status := 0; status != http.StatusCreated && h.t.Context().Err() == nil; {
				version := h.read(sharedFile).state.versions[0]
				stored.Store(int64(content))
				time.Sleep(mathrand.N(5 * time.Millisecond)) // lets another writer overtake
				status = h.write(fileInput{object: sharedFile, kind: "replace", content: content, version: version}, false).status
			}
		})
	}
	writers.Wait()
	if got := h.read(sharedFile); got.status != 0 && int64(got.state.content) != stored.Load() {
		h.t.Errorf("the storage has the content %d, and the catalogue %d", stored.Load(), got.state.content)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.seen["overwritten"]++
}

func TestFileModelFindsBrokenPromises(t *testing.T) {
	both := fileState{content: 1, versions: [2]uint64{5, 6}}
	for name, c := range map[string]struct {
		state fileState
		in    fileInput
		out   fileOutput
	}{
		"a revived file":       {fileState{}, fileInput{kind: "replace", content: 1, version: 5}, fileOutput{status: 201, version: 7}},
		"an unchanged version": {both, fileInput{kind: "replace", content: 1, version: 5}, fileOutput{status: 201, version: 5}},
		"a lost overwrite":     {both, fileInput{kind: "replace", content: 2, version: 4}, fileOutput{status: 201, version: 7}},
		"a deleted last copy":  {fileState{content: 1, versions: [2]uint64{5, 0}}, fileInput{kind: "keep"}, fileOutput{status: 200}},
		"a revoked login":      {fileState{content: 1}, fileInput{kind: "use"}, fileOutput{status: 201}},
	} {
		legal, _ := fileModel.Step(c.state, c.in, c.out)
		require.False(t, legal, name)
	}
}
