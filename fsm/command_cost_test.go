package fsm

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// typeGreedy is a command whose handler knows no bounds: issuer says what it does.
const typeGreedy command.Type = 60001

func greedy(m *Machine, at kv.Stamp, _ *command.TermStart) (answer []byte, err error) {
	tx, key := m.overlay, func(i int) []byte { return binary.BigEndian.AppendUint32([]byte{scriptTable[0], 'g'}, uint32(i)) }
	switch at.Issuer {
	case "writes":
		for i := range maxWork + 1 {
			tx.Put(key(i), nil)
		}
	case "reads":
		for range maxWork + 1 {
			if _, _, err = tx.Get(key(0)); err != nil {
				return nil, err
			}
		}
	case "scans":
		for i := range 1001 {
			tx.Put(key(i), nil)
		}
		for range maxWork / 1000 {
			if err = tx.Scan(key(0), key(2000), func(_, _ []byte) (bool, error) { return true, nil }); err != nil {
				return nil, err
			}
		}
	case "fills":
		value := make([]byte, 1<<20)
		for i := range maxWritten>>20 + 1 {
			tx.Put(key(i), value)
		}
	case "tells":
		for range maxWritten>>20 + 1 {
			tx.Note(at, changes.Change{Kind: changes.BadPFNAdded, Path: "x", Value: strings.Repeat("x", 1<<20)})
		}
	case "answers":
		tx.Put(key(0), nil)
		return make([]byte, maxResult+1), nil
	case "repeats": // the same few records many times: the state gets no larger
		for i := range 3000 {
			tx.Put(key(i%2), make([]byte, 64<<10))
		}
	}
	return nil, nil
}

// TestCeilings runs commands that no limit of a handler stops. Each is refused without writing
// anything, and the machine continues. At earlier feature levels they have their old effect.
func TestCeilings(t *testing.T) {
	testrun.OnlyLong(t)
	for _, level := range []uint64{kv.Level8, kv.Level9} {
		cfg := testConfig(vfs.NewMem())
		cfg.extra = append(cfg.extra, ownCommand(typeGreedy, greedy))
		m := mustOpen(t, cfg)
		first := genesisAt(t, 1, uint32(level))
		apply(t, m, configuration(1, "a"), entry(t, 2, first))
		index := uint64(2)
		all := []string{"writes", "reads", "scans", "fills", "tells", "answers", "repeats"}
		if level < kv.Level9 {
			all = []string{"reads", "answers"} // the others would write all of it
		}
		for _, what := range all {
			index++
			c := script(t)
			c.Type, c.Issuer = typeGreedy, what
			results := apply(t, m, entry(t, index, c, script(t, "append after x")))
			if level < kv.Level9 || what == "repeats" {
				require.Equal(t, command.CodeOK, results[0].Code, what)
			} else {
				require.Equal(t, command.CodeTooManyItems, results[0].Code, what)
				v, err := m.View()
				require.NoError(t, err)
				require.NoError(t, v.Scan([]byte{scriptTable[0], 'g'}, []byte{scriptTable[0], 'h'}, func(key, _ []byte) (bool, error) {
					t.Errorf("%s has written %q", what, key)
					return false, nil
				}))
				require.NoError(t, v.Close())
			}
			require.Equal(t, command.CodeOK, results[1].Code)
		}
		require.Len(t, get(t, m, "after"), len(all))
	}
}

// TestTextsAreBoundedAtApply applies a reason that a request cannot have: it may come from a log
// that an earlier program has written.
func TestTextsAreBoundedAtApply(t *testing.T) {
	for level, want := range map[uint64]command.Code{kv.Level8: command.CodeOK, kv.Level9: command.CodeInvalidObject} {
		m := newMachine(t)
		uuid := [16]byte{1}
		declare := as(t, command.TypeDeclareBad, &command.DeclareBad{Reason: strings.Repeat("x", 256), Replicas: []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: "ONE"}}})
		require.Equal(t, command.CodeInvalidObject, command.CodeOf(m.Check(&declare)), "the leader refuses it at every level")
		results := apply(t, m, configuration(1, "a"), entry(t, 2, genesisAt(t, 1, uint32(level)),
			as(t, command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"}),
			as(t, command.TypeAddRSE, &command.AddRSE{Name: "ONE", Uuid: uuid[:]}),
			as(t, command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{feedFile("f")}}),
			declare))
		require.Equal(t, want, results[4].Code, results[4].Message)
		d, err := did.Get(m.overlay, "s", "f")
		require.NoError(t, err)
		require.Equal(t, want == command.CodeOK, d.Replicas[0].State == command.StateBad)
	}
}
