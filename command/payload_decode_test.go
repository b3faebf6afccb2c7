package command

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"pgregory.net/rapid"
)

// withMetadata has one message of each command that can carry metadata.
func withMetadata() []proto.Message {
	meta := map[string]string{"k": "1", "é": `"` + strings.Repeat("ü", smallMessage) + `"`, "": ""}
	file := &NewFile{Scope: "s", Name: "ä", Bytes: 1 << 40, Tombstone: -1, Meta: meta, Replace: true, SetMeta: meta}
	files, children := []*NewFile{file, {Name: "small"}, file}, []*Child{{File: file, HasBytes: true}}
	collections := []*NewCollection{{Name: "d", Meta: meta, Rse: "R", Children: children}}
	return []proto.Message{
		&AddReplicas{Rse: "R", Files: files, ReportVersions: true},
		&AddReplicasReporting{Files: files},
		&SetMetadata{Dids: []*DIDMetadata{{Name: "n", Set: meta, Delete: []string{"k"}}}, Recursive: true},
		&AddDIDs{Dids: collections},
		&AttachDIDs{Attachments: []*Attachment{{Children: children}}},
		&AddDIDsWithRules{Dids: &AddDIDs{Dids: collections}},
		&AddFilesWithParents{Replicas: []*AddReplicas{{Files: files}}, Parents: collections, Seed: []byte{1}},
		&Once{Key: []byte{1}, Type: 2, Payload: make([]byte, 2*smallMessage), Window: 3},
	}
}

// requireLikeLibrary overwrites the input before it compares, so that a message that aliases it differs.
func requireLikeLibrary(t require.TestingT, b []byte, like proto.Message) {
	want, got, input := like.ProtoReflect().New().Interface(), like.ProtoReflect().New().Interface(), bytes.Clone(b)
	wantErr, gotErr := proto.Unmarshal(b, want), UnmarshalPayload(input, got)
	if _, aliases := like.(*Once); !aliases {
		clear(input)
	}
	require.Equal(t, wantErr, gotErr)
	require.True(t, proto.Equal(want, got), "want %v, got %v", want, got)
	require.Equal(t, wantErr == nil, merge(b, like.ProtoReflect().New().Interface()), "only malformed input is decoded twice")
}

func drawText(t *rapid.T) []byte {
	if rapid.IntRange(0, 300).Draw(t, "invalid") == 150 {
		return []byte("\xc3")
	}
	return []byte(rapid.SampledFrom([]string{"", "a", "b", "c", "é", strings.Repeat("x", smallMessage)}).Draw(t, "text"))
}

// drawEncoding writes fields in any order, and repeats them. A few are unknown, or have another wire type.
func drawEncoding(t *rapid.T, message protoreflect.MessageDescriptor) (b []byte) {
	numbers := []protowire.Number{99}
	for i := range message.Fields().Len() {
		field, weight := message.Fields().Get(i), 2
		if field.Message() != nil {
			weight = 10
		}
		numbers = append(numbers, slices.Repeat([]protowire.Number{field.Number()}, weight)...)
	}
	order := []protowire.Number{1, 2}
	if !message.IsMapEntry() || rapid.IntRange(0, 9).Draw(t, "unusual") == 5 {
		order = rapid.SliceOfN(rapid.SampledFrom(numbers), 0, 6).Draw(t, "fields")
	}
	for _, number := range order {
		field := message.Fields().ByNumber(number)
		switch {
		case rapid.IntRange(0, 40).Draw(t, "wire type") == 20:
			b = protowire.AppendFixed32(protowire.AppendTag(b, number, protowire.Fixed32Type), 7)
		case field != nil && field.Message() != nil:
			b = protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), drawEncoding(t, field.Message()))
		case field == nil || field.Kind() == protoreflect.StringKind || field.Kind() == protoreflect.BytesKind:
			b = protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), drawText(t))
		default:
			b = protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), rapid.Uint64().Draw(t, "number"))
		}
	}
	return b
}

func TestDecoderAgreesWithLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for _, like := range withMetadata() {
			b := drawEncoding(t, like.ProtoReflect().Descriptor())
			requireLikeLibrary(t, b, like)
			requireLikeLibrary(t, b[:rapid.IntRange(0, len(b)).Draw(t, "cut")], like)
		}
	})
}

func TestMetadataTakesFewAllocations(t *testing.T) {
	meta := map[string]string{}
	for i := range 200 {
		meta[strings.Repeat("k", i+2)] = "12"
	}
	for _, m := range []proto.Message{
		&AddReplicas{Files: []*NewFile{{Meta: meta, SetMeta: meta}}},
		&SetMetadata{Dids: []*DIDMetadata{{Set: meta}}},
		&AddDIDs{Dids: []*NewCollection{{Meta: meta, Children: []*Child{{File: &NewFile{Meta: meta}}}}}},
	} {
		b, err := proto.Marshal(m)
		require.NoError(t, err)
		allocations := testing.AllocsPerRun(3, func() { require.NoError(t, UnmarshalPayload(b, m.ProtoReflect().New().Interface())) })
		require.Less(t, allocations, 100.0, "%T", m)
	}
}

// BenchmarkUnmarshal decodes 1,000 files with 20 keys of metadata each.
func BenchmarkUnmarshal(b *testing.B) {
	meta := map[string]string{}
	for i := range 20 {
		meta[fmt.Sprint("key", i)] = strings.Repeat("v", 90)
	}
	file := &NewFile{Scope: "scope", Name: "name", Meta: meta}
	payload, err := proto.Marshal(&AddReplicas{Files: slices.Repeat([]*NewFile{file}, 1000)})
	require.NoError(b, err)

	for name, decode := range map[string]func([]byte, proto.Message) error{"own": UnmarshalPayload, "library": proto.Unmarshal} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				require.NoError(b, decode(payload, &AddReplicas{}))
			}
		})
	}
}

func FuzzUnmarshal(f *testing.F) {
	messages := withMetadata()
	for i, m := range messages {
		b, err := proto.Marshal(m)
		require.NoError(f, err)
		f.Add(uint8(i), b)
	}
	f.Fuzz(func(t *testing.T, kind uint8, b []byte) { requireLikeLibrary(t, b, messages[int(kind)%len(messages)]) })
}
