package system

import (
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/compat"
)

// registrar registers files at a cluster with the Go client, which repeats what is safe to repeat.
// With every tenth file comes a dataset with metadata that has it, and another file that is deleted.
type registrar struct {
	t       *testing.T
	client  *api.Client
	writers sync.WaitGroup
	stop    chan struct{}
	done    atomic.Int64

	mu                   sync.Mutex
	names, sets, deleted []api.DIDName
}

func startRegistrar(t *testing.T, c *cluster, root *client, rse, scope string) *registrar {
	t.Helper()
	var urls []string
	for _, p := range c.nodes {
		urls = append(urls, p.url())
	}
	dapple, err := api.New(api.Config{URLs: urls, Account: "root", Token: root.token, Attempts: 100, Timeout: 5 * time.Second})
	require.NoError(t, err)
	r := &registrar{t: t, client: dapple, stop: make(chan struct{})}
	for writer := range 4 {
		r.writers.Go(func() { r.register(rse, scope, writer) })
	}
	t.Cleanup(func() {
		r.end()
		dapple.Close()
	})
	return r
}

// register registers one file after the other. None may fail.
func (r *registrar) register(rse, scope string, writer int) {
	for i := 0; ; i++ {
		select {
		case <-r.stop:
			return
		default:
		}
		file := api.DIDName{Scope: scope, Name: fmt.Sprintf("w%d-%06d", writer, i)}
		err := r.client.AddReplicas(r.t.Context(), rse, []api.NewFile{{Scope: scope, Name: file.Name, Bytes: 1}})
		if err == nil && i%10 == 0 {
			err = r.addSet(rse, file)
		}
		if err != nil {
			r.t.Errorf("%s: %v", file.Name, err)
			return
		}
		r.mu.Lock()
		r.names = append(r.names, file)
		r.mu.Unlock()
		r.done.Add(1)
	}
}

// addSet makes a dataset with one file, changes that and deletes another one.
func (r *registrar) addSet(rse string, file api.DIDName) error {
	ctx, set, other := r.t.Context(), api.DIDName{Scope: file.Scope, Name: file.Name + ".set"}, file.Name+".deleted"
	for _, write := range []func() error{
		func() error { return r.client.AddDID(ctx, set, "DATASET") },
		func() error { return r.client.Attach(ctx, set, []api.DIDName{file}) },
		func() error { return r.client.SetMetadata(ctx, set, map[string]any{"campaign": file.Name, "own": 7}) },
		func() error {
			return r.client.UpdateStates(ctx, rse, []api.NewState{{Scope: file.Scope, Name: file.Name, State: "U"}})
		},
		func() error {
			return r.client.UpdateStates(ctx, rse, []api.NewState{{Scope: file.Scope, Name: file.Name, State: "A"}})
		},
		func() error {
			return r.client.AddReplicas(ctx, rse, []api.NewFile{{Scope: file.Scope, Name: other, Bytes: 1}})
		},
		func() error {
			return r.client.DeleteReplicas(ctx, rse, []api.DIDName{{Scope: file.Scope, Name: other}})
		},
	} {
		if err := write(); err != nil {
			return err
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sets = append(r.sets, set)
	r.deleted = append(r.deleted, api.DIDName{Scope: file.Scope, Name: other})
	return nil
}

// requireAll checks that everything is as it was written.
func (r *registrar) requireAll() {
	r.t.Helper()
	exist := func(names []api.DIDName, want bool) {
		there := 0
		for some := range slices.Chunk(names, 5000) { // a request takes 10,000 at most
			for e, err := range r.client.Exists(r.t.Context(), some, "") {
				require.NoError(r.t, err)
				require.Equal(r.t, want, e.Exists, "%s", e.Name)
				there++
			}
		}
		require.Len(r.t, names, there)
	}
	exist(r.names, true)
	exist(r.sets, true)
	exist(r.deleted, false)
	for _, set := range r.sets {
		meta, err := r.client.Metadata(r.t.Context(), set)
		require.NoError(r.t, err)
		require.Equal(r.t, set.Name, fmt.Sprint(meta["campaign"], ".set"))
		for file, err := range r.client.ListFiles(r.t.Context(), set) {
			require.NoError(r.t, err)
			require.Equal(r.t, set.Name, file.Name+".set")
		}
	}
}

// awaitMore waits for so many more files.
func (r *registrar) awaitMore(files int64) {
	r.t.Helper()
	want := r.done.Load() + files
	require.Eventually(r.t, func() bool { return r.t.Failed() || r.done.Load() >= want }, patience, 5*time.Millisecond)
	if r.t.Failed() {
		r.t.FailNow()
	}
}

// end returns once no writer is left.
func (r *registrar) end() {
	select {
	case <-r.stop:
	default:
		close(r.stop)
	}
	r.writers.Wait()
}

// One node after the other goes over from the previous release to the new program while others write: no write fails,
// and none is lost. Two nodes first go over and back. If the new program has a higher feature level, the level rises
// at the end, and the release then refuses the folder. Otherwise, the whole cluster goes back once more.
func TestRollingUpgrade(t *testing.T) {
	onlyLong(t) // it builds the release
	t.Parallel()
	earlier := compat.PreviousProgram(t)
	c := newCluster(t, 3)
	for _, p := range c.nodes {
		p.program = earlier
	}
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "upgrade", "UPGRADED")
	c.waitVoters(root, 3)
	files := startRegistrar(t, c, root, "UPGRADED", "upgrade")
	roll := func(program string, nodes []*process) {
		for _, p := range nodes {
			files.awaitMore(100)
			p.terminate()
			files.awaitMore(100)
			p.program = program
			p.start()
			c.waitReady(p)
		}
	}

	roll("", c.nodes[:2])
	c.requireEqualDigests(root)
	roll(earlier, c.nodes[:2])
	roll("", c.nodes)
	require.Eventually(t, func() bool {
		s, err := root.status(t.Context())
		return err == nil && s.Level == kv.NewestFeatureLevel
	}, patience, 100*time.Millisecond)

	hasRisen := kv.NewestFeatureLevel > kv.PreviousFeatureLevel
	if !hasRisen {
		roll(earlier, c.nodes)
	}
	files.awaitMore(100)
	files.end()
	files.requireAll()
	c.requireEqualDigests(root)
	if hasRisen {
		c.nodes[0].requireFolderRefusedBy(earlier)
	}
}

// requireFolderRefusedBy stops the node, and checks that an earlier program does not start on its folder.
func (p *process) requireFolderRefusedBy(program string) {
	p.terminate()
	p.program = program
	require.NoError(p.t, os.Remove(p.dir+".log"))
	p.start()
	require.NotZero(p.t, p.waitExit())
	require.Regexp(p.t, "newer schema version|a version that this program does not know", p.logText())
}
