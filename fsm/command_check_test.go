package fsm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// TestCheckTakesWhatIsMade checks every command as programs make it: the shape of each fits, so
// that none is decoded twice.
func TestCheckTakesWhatIsMade(t *testing.T) {
	m := newMachine(t)
	m.level.Store(kv.NewestFeatureLevel)
	for _, c := range append(everyCommand(t), moreCommands(t)...) {
		require.NoError(t, m.Check(&c), c.Type.String())
		require.True(t, m.handlers[c.Type].shape.isWellFormed(c.Payload, 0), c.Type.String())
	}
}

// TestCheckBelowTheFeatureLevel refuses what a member may not know, by itself and carried; once the
// level has risen it passes.
func TestCheckBelowTheFeatureLevel(t *testing.T) {
	m := mustOpen(t, testConfig(vfs.NewMem()))
	set := command.Command{Type: command.TypeSetSetting, Issuer: "root", Payload: payload(t, &command.SetSetting{Setting: &command.Setting{}})}
	carried := command.Command{Type: command.TypeOnce, Payload: payload(t, &command.Once{Key: []byte("k"), Type: uint32(set.Type), Payload: set.Payload})}
	for _, c := range []*command.Command{&set, &carried} {
		err := m.Check(c)
		require.Equal(t, command.CodeNotReady, command.CodeOf(err), err)
		require.ErrorContains(t, err, "SetSetting needs feature level 8, and the cluster has 0")
	}
	m.Apply(entry(t, 1, command.Command{Type: command.TypeGenesis, Payload: payload(t, &command.Genesis{
		ClusterId: slices.Repeat([]byte{7}, 16), RootIdentity: "r", RootPassword: "h", KeyId: "k", KeySeed: make([]byte, 32), Schema: kv.SchemaVersion, Features: kv.Level8,
	})}))
	require.NoError(t, m.Err())
	require.NoError(t, m.Check(&set))
	require.NoError(t, m.Check(&carried))
}

// withFieldLevels makes the machine's check assume that the fields need these feature levels.
func withFieldLevels(m *Machine, levels map[string]uint64) *Machine {
	known := newShapes(func(field protoreflect.FullName) uint64 {
		return levels[strings.TrimPrefix(string(field), "dapple.command.")]
	})
	for _, run := range m.handlers {
		run.shape = known.shapeOf(run.newMessage().ProtoReflect().Descriptor())
	}
	return m
}

// TestCheckBelowTheLevelOfAField refuses a field at which members of an earlier release would stop.
func TestCheckBelowTheLevelOfAField(t *testing.T) {
	for kind, c := range map[command.Type]proto.Message{
		command.TypeAttachDIDs:    &command.AttachDIDs{Bulk: true, IntoClosed: true},
		command.TypeUpdateRule:    &command.UpdateRule{Id: make([]byte, 16), CreatedAt: new(int64)},
		command.TypeCarryOutRules: &command.CarryOutRules{Limit: 1, Turn: 1},
	} {
		m := withFieldLevels(newMachine(t), map[string]uint64{"AttachDIDs.into_closed": 9, "UpdateRule.created_at": 9, "CarryOutRules.turn": 9})
		m.level.Store(kv.Level8)
		sent := command.Command{Type: kind, Issuer: "root", Payload: payload(t, c)}
		require.Equal(t, command.CodeNotReady, command.CodeOf(m.Check(&sent)), kind)
		sent = command.Command{Type: command.TypeOnce, Payload: payload(t, &command.Once{Key: []byte("k"), Type: uint32(kind), Payload: sent.Payload})}
		require.Equal(t, command.CodeNotReady, command.CodeOf(m.Check(&sent)), kind)
		m.level.Store(kv.Level9)
		require.NoError(t, m.Check(&sent), kind)
	}
}

// TestCheckBelowTheLevelOfANestedField refuses a field that members of an earlier release would ignore.
func TestCheckBelowTheLevelOfANestedField(t *testing.T) {
	files := []*command.NewFile{{Name: "old"}, {Name: "new", Sha256: "5a"}}
	m := withFieldLevels(mustOpen(t, testConfig(vfs.NewMem())), map[string]uint64{
		"NewFile.sha256": 13, "NewFile.replace": 13, "DeleteReplicas.report": 13, "ReplicaChange.sha256": 13,
	})
	for kind, c := range map[command.Type]proto.Message{
		command.TypeAddReplicas:          &command.AddReplicas{Files: files},
		command.TypeAddReplicasReporting: &command.AddReplicasReporting{Files: []*command.NewFile{{Replace: true}}},
		command.TypeDeleteReplicasIf:     &command.DeleteReplicasIf{Deletion: &command.DeleteReplicas{Report: true}},
		command.TypeUpdateReplicaStatesIf: &command.UpdateReplicaStatesIf{
			Update: &command.UpdateReplicaStates{Files: []*command.ReplicaChange{{Sha256: "5a"}}},
		},
	} {
		m.level.Store(kv.Level12)
		sent := command.Command{Type: kind, Issuer: "root", Payload: payload(t, c)}
		require.ErrorContains(t, m.Check(&sent), "needs feature level 13", kind)
		m.level.Store(kv.Level13)
		require.NoError(t, m.Check(&sent), kind)
	}
	m.level.Store(kv.Level12)
	require.NoError(t, m.Check(&command.Command{Type: command.TypeAddReplicas, Payload: payload(t, &command.AddReplicas{Files: files[:1]})}))
}

// TestCheckRefusesLongIssuers: an entry with such a name cannot be decoded.
func TestCheckRefusesLongIssuers(t *testing.T) {
	c := command.Command{Type: command.TypeTermStart, Issuer: strings.Repeat("x", command.MaxIssuer+1)}
	require.Equal(t, command.CodeInvalidValue, command.CodeOf(newMachine(t).Check(&c)))
	_, err := command.EncodeEntry(command.Entry{Commands: []command.Command{c}})
	require.ErrorIs(t, err, command.ErrEntry)
}

// TestShapeAgreesWithTheDecoder changes and cuts encodings at random: what fits is decoded without
// an error and without unknown fields, and what Check refuses is refused by the decoder or has an
// unknown field inside.
func TestShapeAgreesWithTheDecoder(t *testing.T) {
	m := newMachine(t)
	m.level.Store(kv.NewestFeatureLevel)
	r := rand.New(rand.NewPCG(1, 2))
	commands := append(everyCommand(t), moreCommands(t)...)
	fitting := 0
	for range 30_000 {
		c := commands[r.IntN(len(commands))]
		c.Payload = damaged(r, c.Payload)
		run := m.handlers[c.Type]
		message := run.newMessage()
		err := unmarshalPayload(c.Payload, message)
		if run.shape.isWellFormed(c.Payload, 0) {
			fitting++
			require.NoError(t, err, "%s %x", c.Type, c.Payload)
			require.False(t, hasUnknown(message.ProtoReflect()), "%s %x", c.Type, c.Payload)
		}
		if c.Type == command.TypeOnce {
			continue
		}
		require.Equal(t, err == nil && !hasUnknown(message.ProtoReflect()), m.Check(&c) == nil, "%s %x", c.Type, c.Payload)
	}
	require.Greater(t, fitting, 1000, "the test changes too much")
}

// damaged returns a changed copy of an encoding.
func damaged(r *rand.Rand, b []byte) []byte {
	b = append([]byte(nil), b...)
	for range 1 + r.IntN(2) {
		if len(b) == 0 {
			return b
		}
		at := r.IntN(len(b))
		switch r.IntN(4) {
		case 0:
			b[at] = byte(r.IntN(256))
		case 1:
			b = b[:at]
		case 2:
			b = append(b[:at:at], append([]byte{byte(r.IntN(256))}, b[at:]...)...)
		case 3:
			b = protowire.AppendVarint(protowire.AppendTag(b, protowire.Number(1+r.IntN(12)), protowire.Type(r.IntN(6))), r.Uint64N(300))
		}
	}
	return b
}

// BenchmarkCheckRegister checks what registers 1,000 files.
func BenchmarkCheckRegister(b *testing.B) {
	m := &Machine{handlers: buildRegistry(nil)}
	m.level.Store(kv.NewestFeatureLevel)
	files := make([]*command.NewFile, 1000)
	for i := range files {
		files[i] = &command.NewFile{Scope: "user.someone", Name: fmt.Sprintf("AOD.0123456.%06d.pool.root", i), Bytes: 1 << 30, Adler32: "0cc737eb"}
	}
	encoded, err := proto.Marshal(&command.AddReplicas{Rse: "CERN-PROD_DATADISK", Files: files})
	require.NoError(b, err)
	c := command.Command{Type: command.TypeAddReplicas, Issuer: "root", Payload: encoded}
	b.ResetTimer()
	for range b.N {
		if err := m.Check(&c); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/1000, "ns/file")
}

func TestLeaderRefusesAFieldBelowItsLevel(t *testing.T) {
	plain, withRecord := feedFile("plain"), feedFile("record")
	withRecord.MetaRecord = command.MetadataOf(map[string]string{"a": "1"})

	check := func(level uint32, file *command.NewFile) error {
		m := machineAt(t, level)
		row := m.handlers[command.TypeAddReplicas]
		row.shape = newShapes(func(field protoreflect.FullName) uint64 {
			if field == "dapple.command.NewFile.meta_record" {
				return kv.NewestFeatureLevel
			}
			return 0
		}).shapeOf(row.newMessage().ProtoReflect().Descriptor())

		return m.Check(new(as(t, command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{file}})))
	}

	require.NoError(t, check(kv.NewestFeatureLevel-1, plain))
	require.Equal(t, command.CodeNotReady, command.CodeOf(check(kv.NewestFeatureLevel-1, withRecord)))
	require.NoError(t, check(kv.NewestFeatureLevel, withRecord))
}
