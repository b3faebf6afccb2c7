package fsm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// fillRecords gives a message each field of metadata that it can have, at any depth, and returns their number.
func fillRecords(m protoreflect.Message, record command.Metadata) (filled int) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch f := fields.Get(i); {
		case command.HoldsMetadata(f.FullName()):
			m.Set(f, protoreflect.ValueOfBytes(record))
			filled++
		case f.Message() == nil, f.IsMap():
		case f.IsList():
			filled += fillRecords(m.Mutable(f).List().AppendMutable().Message(), record)
		default:
			filled += fillRecords(m.Mutable(f).Message(), record)
		}
	}
	return filled
}

// withMaps returns a copy of a command with maps in place of its records, as a log below level 20 has it.
func withMaps(c proto.Message) proto.Message {
	c = proto.Clone(c)
	unpackRecords(c.ProtoReflect())
	return c
}

func unpackRecords(m protoreflect.Message) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch f := fields.Get(i); {
		case !m.Has(f):
		case command.HoldsMetadata(f.FullName()):
			values := m.Mutable(fields.ByTextName(strings.TrimSuffix(f.TextName(), "_record"))).Map()
			for key, value := range command.Metadata(m.Get(f).Bytes()).Map() {
				values.Set(protoreflect.ValueOfString(key).MapKey(), protoreflect.ValueOfString(value))
			}
			m.Clear(f)
		case f.Message() == nil, f.IsMap():
		case f.IsList():
			for item := range m.Get(f).List().Len() {
				unpackRecords(m.Get(f).List().Get(item).Message())
			}
		default:
			unpackRecords(m.Get(f).Message())
		}
	}
}

// atLevel returns a command in the form that the log has at a feature level.
func atLevel(level uint32, c proto.Message) proto.Message {
	if level < kv.Level20 {
		return withMaps(c)
	}
	return c
}

// The conversion lists the commands with metadata by hand. This test finds them by reflection.
func TestEveryRecordHasItsMap(t *testing.T) {
	record, withMetadata := command.MetadataOf(map[string]string{"a": "1", "b": "2"}), 0
	for _, row := range buildRegistry(nil) {
		packed := row.newMessage()
		if fillRecords(packed.ProtoReflect(), record) == 0 {
			continue
		}
		withMetadata++

		old := withMaps(packed)
		assert.False(t, proto.Equal(packed, old), row.number)
		assert.Equal(t, row.shape.countMessages(payload(t, old), 0), row.shape.countMessages(payload(t, packed), 0), "%s costs the same", row.number)

		require.NoError(t, command.PackMetadata(old))
		assert.True(t, proto.Equal(packed, old), row.number)
	}
	require.Equal(t, 7, withMetadata)
}

// filesWithKeys registers 300 files with up to 40 keys, whose events fill several records of the feed.
func filesWithKeys(prefix string) *command.AddReplicas {
	add := &command.AddReplicas{Rse: "ONE"}
	for i := range 300 {
		values := map[string]string{}
		for k := range 40 {
			if (i+k)%7 > 0 {
				values[fmt.Sprint("a_key_of_the_experiment_", k)] = fmt.Sprint(i * k)
			}
		}
		file := feedFile(fmt.Sprint(prefix, i))
		file.MetaRecord = command.MetadataOf(values)
		add.Files = append(add.Files, file)
	}
	return add
}

func TestFeedAcrossTheUpgradeReadsAsOne(t *testing.T) {
	change := &command.SetMetadata{}
	for _, f := range filesWithKeys("before").Files {
		change.Dids = append(change.Dids, &command.DIDMetadata{
			Scope: "s", Name: f.Name, SetRecord: command.MetadataOf(map[string]string{"quality": "1", "run": "2"}),
		})
	}
	change.Dids[0].Delete = []string{"a_key_of_the_experiment_1"}

	// play returns the machine after the same writes, with a rise to a level among them.
	play := func(level uint32) *Machine {
		m := machineAt(t, kv.Level19)
		raise := command.Command{Type: command.TypeRaiseFeatures, Payload: payload(t, &command.RaiseFeatures{Level: level})}
		results := apply(t, m,
			entry(t, 3, as(t, command.TypeAddReplicas, withMaps(filesWithKeys("before")))),
			entry(t, 4, raise, as(t, command.TypeAddReplicas, withMaps(filesWithKeys("beside")))),
			entry(t, 5, as(t, command.TypeAddReplicas, withMaps(filesWithKeys("delayed")))),
			entry(t, 6, as(t, command.TypeAddReplicas, atLevel(level, filesWithKeys("after")))),
			entry(t, 7, as(t, command.TypeSetMetadata, atLevel(level, change))),
		)
		for _, result := range results {
			require.Equal(t, command.CodeOK, result.Code, result.Message)
		}
		return m
	}
	stays, rises := play(kv.Level19), play(kv.Level20)

	want := feedOf(t, stays, 0)
	require.Greater(t, len(want), 40_000)
	requireEvents := func(want, got []changes.Event) {
		require.Len(t, got, len(want))
		for i := range want {
			if want[i] != got[i] {
				require.Equal(t, want[i], got[i])
			}
		}
	}
	requireEvents(want, feedOf(t, rises, 0))
	for from := 0; from < len(want); from += 9001 {
		requireEvents(want[from+1:], feedOf(t, rises, want[from].Revision))
	}
	assert.Less(t, rises.state.feed.Total, stays.state.feed.Total*2/3, "half of the events do not repeat their keys")

	v, err := rises.View()
	require.NoError(t, err)
	damage := invariants.Check(v)
	require.NoError(t, v.Close())
	require.NoError(t, damage)
}

func TestRetryMayHaveTheOtherForm(t *testing.T) {
	m := machineAt(t, kv.Level19)
	once := func(level uint32) command.Command {
		return as(t, command.TypeOnce, &command.Once{
			Key: []byte("the request's key"), Fingerprint: []byte("of its body"), Window: 1 << 40,
			Type: uint32(command.TypeAddReplicas), Payload: payload(t, atLevel(level, filesWithKeys("f"))),
		})
	}
	raise := command.Command{Type: command.TypeRaiseFeatures, Payload: payload(t, &command.RaiseFeatures{Level: kv.Level20})}

	results := apply(t, m, entry(t, 3, once(kv.Level19)), entry(t, 4, raise), entry(t, 5, once(kv.Level20)))
	require.Equal(t, make([]command.Code, 3), codesOf(results))
	assert.True(t, results[2].Repeated)
	assert.Equal(t, results[0].Revision, results[2].Revision)
}

func TestApplyRefusesOnlyMalformedRecords(t *testing.T) {
	m := machineAt(t, kv.Level20)
	cut, deep := feedFile("cut"), feedFile("deep")
	cut.MetaRecord = []byte("\x01\x02\x01a\x011\x01b")
	deep.MetaRecord = command.MetadataOf(map[string]string{"a": strings.Repeat("[", 500) + strings.Repeat("]", 500)})

	results := apply(t, m, entry(t, 3,
		as(t, command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{cut}}),
		as(t, command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{deep}}),
	))
	assert.Equal(t, command.CodeInvalidValue, results[0].Code)
	assert.Equal(t, command.CodeOK, results[1].Code, "only handlers limit the nesting")
}
