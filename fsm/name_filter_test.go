package fsm

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// noFilterCache is a size of the cache whose share is too small for any filter of all names.
const noFilterCache = 1

func noPause() error { return nil }

func awaitFilter(t *testing.T, m *Machine) {
	t.Helper()
	require.Eventually(t, m.reader.names.isComplete.Load, time.Minute, time.Millisecond)
}

// randomStories returns a log with all kinds of commands, for a new cluster.
func randomStories(t *testing.T, seed uint64) (log []*raft.Log) {
	t.Helper()
	w := newLogWorkload(t)
	w.random = rand.New(rand.NewPCG(seed, 0))
	w.begin(kv.NewestFeatureLevel)
	w.playRounds(1)

	for i, e := range w.log {
		log = append(log, &raft.Log{Index: uint64(i + 1), Term: 1, Type: raft.LogCommand, Data: e.Data})
	}
	return log
}

// troubledNode is a machine with a filter of all names, whose store is often replaced. The test runs most of its
// scans itself, piece by piece, so that the seed decides which commits fall between the pieces.
type troubledNode struct {
	t      *testing.T
	random *rand.Rand
	fs     *vfs.MemFS
	m      *Machine
	// scanFrom is the start of the scan's next piece, or nil if the test has none to run.
	scanFrom []byte
}

func (n *troubledNode) open(fs *vfs.MemFS) {
	cfg := testConfig(fs)
	cfg.Strict = false // a wrong answer must show in the digest
	// The first size allows 64 names, which the stories exceed. The second needs several layers for them.
	cfg.CacheBytes = []int64{1 << 10, 16 << 10, 1 << 20}[n.random.IntN(3)]
	n.fs, n.m = fs, mustOpen(n.t, cfg)
}

// replaceStore restarts the node, or gives it the state of the leader.
func (n *troubledNode) replaceStore(leader *Machine) {
	switch n.random.IntN(4) {
	case 0:
		require.NoError(n.t, n.m.Close())
		n.open(n.fs)
	case 1:
		afterCrash := n.fs.CrashClone(vfs.CrashCloneCfg{})
		require.NoError(n.t, n.m.Close())
		n.open(afterCrash)
	case 2:
		takeSnapshot(n.t, leader)
		meta, snapshot := stream(n.t, leader)
		require.NoError(n.t, install(n.m, meta, snapshot))
	default:
		backup, err := leader.Copy(n.t.Context())
		require.NoError(n.t, err)
		content, _ := readCopy(n.t, backup)
		require.NoError(n.t, backup.Close())

		require.NoError(n.t, n.m.Close())
		n.open(vfs.NewCrashableMem())
		require.NoError(n.t, n.m.Install(bytes.NewReader(content)))
	}

	n.scanFrom = nil
	if n.random.IntN(4) > 0 {
		n.m.reader.names.hasStarted = true
		n.scanFrom = []byte{kv.TableDID}
	}
}

// catchUp applies the entries that the node lacks. It returns how many of them met a complete filter.
func (n *troubledNode) catchUp(log []*raft.Log) (filtered int) {
	for _, e := range log[n.m.AppliedIndex():] {
		if n.scanFrom != nil {
			var err error
			n.scanFrom, err = n.m.reader.names.scanPiece(n.scanFrom, 1+n.random.IntN(40), noPause)
			require.NoError(n.t, err)
		}
		if n.m.reader.names.isComplete.Load() {
			filtered++
		}
		apply(n.t, n.m, e)
	}
	return filtered
}

func TestNodesWithAndWithoutTheNameFilterAgree(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			log := randomStories(t, seed)
			cfg := testConfig(vfs.NewMem())
			cfg.CacheBytes = noFilterCache
			leader := mustOpen(t, cfg)

			n := &troubledNode{t: t, random: rand.New(rand.NewPCG(seed, 1))}
			n.open(vfs.NewCrashableMem())
			advance := func(most int) []*raft.Log {
				from := int(leader.AppliedIndex())
				to := min(from+1+n.random.IntN(most), len(log))
				apply(t, leader, log[from:to]...)
				return log[:to]
			}

			filtered := 0
			for {
				filtered += n.catchUp(advance(60))
				require.Equal(t, stateDigest(t, leader), stateDigest(t, n.m), "at index %d", leader.AppliedIndex())
				if int(leader.AppliedIndex()) == len(log) {
					break
				}

				advance(10) // the node misses these entries
				n.replaceStore(leader)
			}

			require.False(t, leader.reader.names.isComplete.Load())
			require.Greater(t, filtered, len(log)/10, "entries that met a complete filter")
		})
	}
}

// A filter that lacks one key makes a node diverge, and the strict mode stops it before that.
func TestStrictModeFindsAMissingName(t *testing.T) {
	t.Parallel()
	asRoot := func(number command.Type, payload []byte) command.Command {
		return command.Command{Type: number, Issuer: "root", Payload: payload}
	}
	addFile := func(size uint64) command.Command {
		file := &command.NewFile{Scope: "data", Name: "a", Bytes: size, Adler32: "0cc737eb"}
		return asRoot(command.TypeAddReplicas, payload(t, &command.AddReplicas{Rse: "SITE", Files: []*command.NewFile{file}}))
	}
	withFile := func(isStrict bool) *Machine {
		cfg := testConfig(vfs.NewMem())
		cfg.Strict = isStrict
		m := mustOpen(t, cfg)
		for _, result := range apply(t, m, entry(t, 1, genesis(t, 1),
			asRoot(command.TypeAddScope, payload(t, &command.AddScope{Name: "data", Account: "root"})),
			asRoot(command.TypeAddRSE, payload(t, &command.AddRSE{Name: "SITE", Uuid: make([]byte, 16)})),
			addFile(1),
		)) {
			require.Equal(t, command.CodeOK, result.Code, result.Message)
		}
		awaitFilter(t, m)
		return m
	}
	otherSize := entry(t, 2, addFile(2))

	require.NotEqual(t, command.CodeOK, apply(t, withFile(true), otherSize)[0].Code)

	lax := withFile(false)
	clear(lax.reader.names.layers[0])
	require.Equal(t, command.CodeOK, apply(t, lax, otherSize)[0].Code)

	strict := withFile(true)
	clear(strict.reader.names.layers[0])
	strict.Apply(otherSize)
	require.ErrorIs(t, strict.Err(), errNameMissed)
}

// writeNames commits the names from first to below end, as a command would.
func writeNames(t *testing.T, m *Machine, first, end int) {
	t.Helper()
	for n := first; n < end; n++ {
		m.overlay.Put(storedName(n), nil)
	}
	require.NoError(t, m.commitBatch())
}

func memoryOfFilter(f *nameFilter) (total int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, layer := range f.layers {
		total += len(layer) * wordBytes
	}
	return total
}

func TestNameFilterIsBuiltAfterTheFirstWrite(t *testing.T) {
	t.Parallel()
	m, reads := openCompacted(t, 8<<20)
	m.reader.checksNames = false
	require.False(t, m.reader.names.hasStarted)
	require.Zero(t, memoryOfFilter(m.reader.names))

	writeNames(t, m, compactedNames, compactedNames+1)
	awaitFilter(t, m)

	var spared int
	for n := range compactedNames + 1 {
		if m.reader.names.isNew(storedName(n)) {
			t.Fatalf("name %d is missing", n)
		}
		if m.reader.names.isNew(newName(n)) {
			spared++
		}
	}
	require.Greater(t, spared, compactedNames*98/100)

	searches := func() int64 {
		filter := m.stores.live.db.Metrics().Filter
		return filter.Hits + filter.Misses + reads.blocks.Load()
	}
	before := searches()
	require.Zero(t, readScattered(t, m, newName))
	require.Less(t, searches()-before, int64(100), "searches for 1,000 new names")
}

func TestNameFilterStaysWithinItsLimit(t *testing.T) {
	t.Parallel()
	const limit, capacity = 8 << 10, 4096
	cfg := testConfig(vfs.NewMem())
	cfg.CacheBytes = limit * nameFilterShare
	m := mustOpen(t, cfg)
	names := m.reader.names

	writeNames(t, m, 0, 100)
	awaitFilter(t, m)
	require.Less(t, memoryOfFilter(names), limit/10)

	for range 3 { // a name that is written again takes no more room
		writeNames(t, m, 0, capacity)
	}
	require.Equal(t, limit, memoryOfFilter(names))
	require.True(t, names.isComplete.Load())

	writeNames(t, m, capacity, 2*capacity)
	require.Zero(t, memoryOfFilter(names))
	require.False(t, names.isNew(storedName(2*capacity-1)))
}

func TestStopEndsTheScanOfNames(t *testing.T) {
	t.Parallel()
	m, reads := openCompacted(t, 8<<20)
	names := m.reader.names
	before := reads.blocks.Load()

	// The scan cannot get past its first piece until the filter is dropped.
	names.mu.Lock()
	names.startScan()
	names.dropLocked()
	names.mu.Unlock()

	require.NoError(t, m.Close())
	require.False(t, names.isComplete.Load())
	require.Less(t, reads.blocks.Load()-before, int64(250), "a whole scan reads about 2,500 blocks")
}
