package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// machineAt returns a machine at a feature level, with the scope s and the RSE ONE. Its next index is 3.
func machineAt(t *testing.T, level uint32) *Machine {
	t.Helper()
	m := mustOpen(t, testConfig(vfs.NewMem()))
	results := apply(t, m, configuration(1, "a"), entry(t, 2, genesisAt(t, 1, level), register(t, "a", sequenceID(1)),
		as(t, command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"}),
		as(t, command.TypeAddRSE, &command.AddRSE{Name: "ONE", Uuid: []byte("the uuid of ONE.")})))
	require.Equal(t, make([]command.Code, 4), codesOf(results))
	return m
}

func codesOf(results []command.Result) (codes []command.Code) {
	for _, r := range results {
		codes = append(codes, r.Code)
	}
	return codes
}

// heavyFiles returns a registration that writes about 4 KB per file.
func heavyFiles(t *testing.T, prefix string, count int) command.Command {
	t.Helper()
	add := &command.AddReplicas{Rse: "ONE"}
	for i := range count {
		meta := map[string]string{"note": `"` + strings.Repeat("x", 2000) + `"`}
		add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: fmt.Sprint(prefix, "-with-a-long-name-", i), Bytes: 1, Meta: meta})
	}
	return as(t, command.TypeAddReplicas, add)
}

func TestFullEntryDefersCommandsOfAccounts(t *testing.T) {
	const ok, deferred = command.CodeOK, command.CodeQueueFull
	for level, want := range map[uint32]command.Code{kv.Level15: ok, kv.Level16: deferred} {
		codes := codesOf(apply(t, machineAt(t, level),
			entry(t, 3, heavyFiles(t, "a", 600), heavyFiles(t, "b", 600), heavyFiles(t, "c", 1), script(t, "put own 1"),
				as(t, command.TypeDeleteSigningKey, &command.DeleteSigningKey{Id: "none"}),
				as(t, command.TypeDeclareDamaged, &command.DeclareDamaged{Rse: "ONE", Scope: "s", Name: "none"})),
			entry(t, 4, heavyFiles(t, "d", 2000))))
		require.Equal(t, []command.Code{ok, ok, want, ok}, codes[:4])
		require.NotContains(t, codes[4:6], deferred, "the cluster issues these as root")
		require.Equal(t, ok, codes[6], "the first command of an entry runs, whatever it writes")
	}
}

func TestDeferredCommandRunsOnce(t *testing.T) {
	m, count := machineAt(t, kv.Level16), script(t, "append count x")
	count.Issuer = "root"
	keyed := func(seq uint64) command.Command {
		return in(sequenceID(1), seq, 1, once(t, "key", "f", time.Hour, count))
	}
	require.Equal(t, command.CodeQueueFull, apply(t, m, entry(t, 3, heavyFiles(t, "a", 1200), keyed(1)))[1].Code)
	require.Equal(t, command.CodeQueueFull, apply(t, m, entry(t, 4, keyed(1)))[0].Code, "a late copy must not run beside the returning command")
	require.Empty(t, get(t, m, "count"))
	results := apply(t, m, entry(t, 5, keyed(2), keyed(3)))
	require.Equal(t, []bool{false, true}, []bool{results[0].Repeated, results[1].Repeated})
	require.Equal(t, "x", get(t, m, "count"))
}

// Level 16 stores the events of a write in small records. Readers and the limit on written bytes notice nothing.
func TestSmallFeedRecords(t *testing.T) {
	old, m := watchCosts(machineAt(t, kv.Level15)), watchCosts(machineAt(t, kv.Level16))
	write := entry(t, 3, heavyFiles(t, "a", 500))
	since := m.m.state.revision
	require.Equal(t, apply(t, old.m, write), apply(t, m.m, write))
	require.Equal(t, old.spent.written, m.spent.written)
	events := feedOf(t, old.m, since)
	require.Len(t, events, 1500)
	for i := 0; i < len(events); i += 97 {
		require.Equal(t, events[i+1:], feedOf(t, m.m, events[i].Revision))
	}
	apply(t, m.m, entry(t, 4, heavyFiles(t, "b", 1)))
	requireInvariants(t, m.m)

	v, err := m.m.View()
	require.NoError(t, err)
	defer v.Close()
	require.NoError(t, v.Scan([]byte{kv.TableChange}, []byte{kv.TableChange + 1}, func(_, value []byte) (bool, error) {
		require.Less(t, len(value), 36<<10)
		return true, nil
	}))
	through, err := changes.FindTrim(v, 0, 500_000)
	require.NoError(t, err)
	require.Equal(t, events[len(events)-1].Revision, through, "trimming removes whole writes")
}

func TestOverlayKeepsOneVersionOfALargeValue(t *testing.T) {
	o := newOverlay(kv.NewMemStore())
	o.beginCommand()
	for range 100 {
		o.Put(scriptKey("k"), make([]byte, 64<<10))
	}
	require.Less(t, o.size(), 65<<10)
}

func TestLargeResultSurvivesARestart(t *testing.T) {
	fs, text := vfs.NewMem(), strings.Repeat("0123456789", 100_000)
	m, answer := mustOpen(t, testConfig(fs)), script(t, "append count x")
	answer.Issuer = "root"
	m.handlers[typeScript].run = func(*Machine, kv.Stamp, proto.Message) ([]byte, error) { return []byte(text), nil }
	keyed := func(seq uint64) command.Command {
		return in(sequenceID(1), seq, 1, once(t, "key", "f", time.Hour, answer))
	}
	apply(t, m, configuration(1, "a"), entry(t, 2, genesisAt(t, 1, kv.Level16), register(t, "a", sequenceID(1))), entry(t, 3, keyed(1)))
	require.NoError(t, m.Close())
	m = mustOpen(t, testConfig(fs))
	for _, result := range apply(t, m, entry(t, 4, keyed(1), keyed(2))) {
		require.Equal(t, text, string(result.Payload))
	}
	require.Empty(t, get(t, m, "count"))
	requireInvariants(t, m)
}
