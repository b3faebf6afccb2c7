package catalogue_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/did/didtest"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// What a validator remembers of earlier files changes no result.
func TestMetadataValidatorEqualsTheSingleChecks(t *testing.T) {
	v := kv.NewMemStore()
	kv.PutFeatureLevel(v, kv.NewestFeatureLevel)
	schema, err := names.SchemaOf(v)
	require.NoError(t, err)

	keys := rapid.SampledFrom([]string{"a", "events", "lifetime", "own", "z", "", "a.b", "b\n", "bytes"})
	values := rapid.SampledFrom([]string{`1`, `"2"`, `"text"`, ``})
	rapid.Check(t, func(t *rapid.T) {
		validator := did.MetadataValidator{Space: make([]did.MetadataEntry, rapid.IntRange(0, 20).Draw(t, "space"))}
		var allWanted, allGot [][]did.MetadataEntry
		for _, file := range rapid.SliceOfN(rapid.MapOfN(keys, values, 0, 3), 10, 30).Draw(t, "files") {
			record := command.MetadataOf(file)
			got, err := validator.Validate(v, kv.Stamp{}, schema, record)

			var want []did.MetadataEntry
			refusal := schema.CheckMetadata(record)
			if refusal == nil {
				want, refusal = did.ValidateMetadata(v, kv.Stamp{}, command.TypeFile, record)
			}
			require.Equal(t, refusal, err)
			allWanted, allGot = append(allWanted, want), append(allGot, got)
		}
		require.Equal(t, allWanted, allGot)
	})
}

func TestValidateMetadata(t *testing.T) {
	at := kv.Stamp{Time: 1_000_000_000}
	for _, c := range []struct {
		key, value string
		stored     string // with the key, if that changes
	}{
		{"campaign", `"mc26"`, `"mc26"`},
		{"campaign", `26`, `"26"`},
		{"campaign", `"a\"\\\u0001é"`, `"a\"\\\u0001é"`},
		{"campaign", `null`, ``},
		{"events", `10`, `10`},
		{"events", `"10"`, `10`},
		{"events", `1099511627776`, `1099511627776`},
		{"run_number", `-3`, `-3`},
		{"task_id", `5000000001`, `5000000001`},
		{"panda_id", `9223372036854775807`, `9223372036854775807`},
		{"lumiblocknr", `"-9223372036854775808"`, `-9223372036854775808`},
		{"access_cnt", `4294967296`, `4294967296`},
		{"events", `9007199254740993`, `9007199254740993`},
		{"run_number", `5e9`, `5000000000`},
		{"run_number", `5.0`, `5`},
		{"hidden", `true`, `true`},
		{"hidden", `0`, `false`},
		{"guid", `"{01234567-89AB-cdef-0123-456789ABCDEF}"`, `"0123456789abcdef0123456789abcdef"`},
		{"eol_at", `"1970-01-02"`, `86400000000`},
		{"accessed_at", `"Fri, 02 Jan 1970 00:00:01 UTC"`, `86401000000`},
		{"lifetime", `86400`, `expired_at=87400000000`},
		{"lifetime", `"1.5"`, `expired_at=1001500000`},
		{"lifetime", `null`, `expired_at=`},
		{"own", `{"a":[1,2]}`, `{"a":[1,2]}`},
		{"own", `null`, `null`},
	} {
		got, err := did.ValidateMetadata(levelOneView(t), at, command.TypeFile, command.MetadataOf(map[string]string{c.key: c.value}))
		require.NoError(t, err, "%s=%s", c.key, c.value)
		key, value := c.key, c.stored
		if k, v, found := strings.Cut(c.stored, "="); found {
			key, value = k, v
		}
		require.Equal(t, []did.MetadataEntry{{Key: key, Value: value}}, got)
	}
	for _, c := range []struct {
		key, value string
		t          command.DIDType
		code       command.Code
	}{
		{"", `1`, command.TypeFile, command.CodeInvalidMetadata},
		{strings.Repeat("k", 256), `1`, command.TypeFile, command.CodeInvalidMetadata},
		{"a.b", `1`, command.TypeFile, command.CodeInvalidMetadata},
		{"name", `"x"`, command.TypeFile, command.CodeAccessDenied},
		{"bytes", `1`, command.TypeFile, command.CodeAccessDenied},
		{"events", `1`, command.TypeDataset, command.CodeUnsupportedOperation},
		{"guid", `"x"`, command.TypeFile, command.CodeInvalidMetadata},
		{"is_archive", `true`, command.TypeFile, command.CodeInvalidMetadata},
		{"campaign", `"` + strings.Repeat("é", 51) + `"`, command.TypeFile, command.CodeInvalidMetadata},
		{"campaign", `["x"]`, command.TypeFile, command.CodeInvalidMetadata},
		{"run_number", `9223372036854775808`, command.TypeFile, command.CodeInvalidMetadata},
		{"run_number", `-9223372036854775809`, command.TypeFile, command.CodeInvalidMetadata},
		{"run_number", `"9223372036854775808"`, command.TypeFile, command.CodeInvalidMetadata},
		{"run_number", `"5.0"`, command.TypeFile, command.CodeInvalidMetadata},
		{"run_number", `1e19`, command.TypeFile, command.CodeInvalidMetadata},
		{"run_number", `true`, command.TypeFile, command.CodeInvalidMetadata},
		{"run_number", `1.5`, command.TypeFile, command.CodeInvalidMetadata},
		{"hidden", `"yes"`, command.TypeFile, command.CodeInvalidMetadata},
		{"eol_at", `"soon"`, command.TypeFile, command.CodeInvalidMetadata},
		{"eol_at", `5`, command.TypeFile, command.CodeInvalidMetadata},
		{"lifetime", `1e300`, command.TypeFile, command.CodeInvalidMetadata},
		{"lifetime", `"NaN"`, command.TypeFile, command.CodeInvalidMetadata},
		{"own", ``, command.TypeFile, command.CodeInvalidMetadata},
	} {
		_, err := did.ValidateMetadata(levelOneView(t), at, c.t, command.MetadataOf(map[string]string{c.key: c.value}))
		require.Equal(t, c.code, command.CodeOf(err), "%s=%s: %v", c.key, c.value, err)
	}
}

func TestMetadataRecordRoundTrip(t *testing.T) {
	entries := []did.MetadataEntry{{Key: "a", Value: `1`}, {Key: "b", Value: `"x"`}, {Key: "c", Value: `null`}}
	b := did.AppendMetadata(nil, entries)
	got, err := did.ParseMetadata(b)
	require.NoError(t, err)
	require.Equal(t, entries, got)
	for n := range b {
		_, err := did.ParseMetadata(b[:n])
		require.ErrorIs(t, err, kv.ErrRecord, "cut to %d bytes", n)
	}
	_, err = did.ParseMetadata(did.AppendMetadata(nil, []did.MetadataEntry{{Key: "b", Value: "1"}, {Key: "a", Value: "1"}}))
	require.ErrorIs(t, err, kv.ErrRecord, "keys out of order")
}

func TestSetMetadata(t *testing.T) {
	s := newDIDStore(t)
	s.files("f", "g")
	s.collections(command.TypeDataset, "ds")
	s.collections(command.TypeContainer, "cont")
	s.attach("ds", "f", "g")
	s.attach("cont", "ds")
	set := func(name string, values map[string]string, take ...string) *command.SetMetadata {
		return &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: values, Delete: take}}}
	}
	meta := func(name string) []did.MetadataEntry {
		all, err := didtest.Metadata(s.tx, "s", name)
		require.NoError(t, err)
		return all
	}
	didDo(s, "root", catalogue.SetMetadata, set("ds", map[string]string{"campaign": `"a"`, "own": `1`}))
	didDo(s, "root", catalogue.SetMetadata, set("ds", map[string]string{"campaign": `"b"`, "other": `true`}))
	require.Equal(t, []did.MetadataEntry{{Key: "campaign", Value: `"b"`}, {Key: "other", Value: `true`}, {Key: "own", Value: `1`}}, meta("ds"))

	didRefused(s, command.CodeKeyNotFound, "root", catalogue.SetMetadata, set("ds", nil, "nokey"))
	didRefused(s, command.CodeKeyNotFound, "root", catalogue.SetMetadata, set("ds", nil, "own", "own"))
	didRefused(s, command.CodeUnsupportedOperation, "root", catalogue.SetMetadata, set("ds", nil, "campaign"))
	didRefused(s, command.CodeUnsupportedOperation, "root", catalogue.SetMetadata, set("ds", nil, "scope"))
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.SetMetadata, set("no", map[string]string{"k": "1"}))
	didRefused(s, command.CodeAccessDenied, "bob", catalogue.SetMetadata, set("ds", map[string]string{"k": "1"}))
	both := set("f", map[string]string{"k": "1"})
	both.Dids = append(both.Dids, set("no", nil).Dids...)
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.SetMetadata, both)
	require.Empty(t, meta("f"))

	didDo(s, "root", catalogue.SetMetadata, set("ds", map[string]string{"campaign": `null`}, "own", "other"))
	require.Empty(t, meta("ds"))
	require.False(t, s.did("ds").HasMetadata)

	// Children inherit only keys that the API defines and that describe the whole.
	deep := set("ds", map[string]string{"campaign": `"c"`, "own": `1`, "eol_at": `"2030-01-01"`, "lifetime": `5`})
	deep.Recursive = true
	didDo(s, "root", catalogue.SetMetadata, deep)
	require.Equal(t, []did.MetadataEntry{{Key: "campaign", Value: `"c"`}}, meta("f"))
	require.Equal(t, []did.MetadataEntry{{Key: "campaign", Value: `"c"`}}, meta("g"))
	require.Empty(t, meta("cont"))
	higher := set("cont", map[string]string{"project": `"p"`})
	higher.Recursive = true
	didDo(s, "root", catalogue.SetMetadata, higher)
	value, _ := did.FindMetadata(meta("ds"), "project")
	require.Equal(t, `"p"`, value)
	require.Len(t, meta("f"), 1)

	// If a command names a DID twice, the later entry wins for keys that both set.
	twice := set("f", map[string]string{"campaign": `"x"`, "k": `1`})
	twice.Dids = append(twice.Dids, set("f", map[string]string{"campaign": `"y"`}, "k").Dids...)
	didDo(s, "root", catalogue.SetMetadata, twice)
	require.Equal(t, []did.MetadataEntry{{Key: "campaign", Value: `"y"`}}, meta("f"))
}

func TestEventsOfCollections(t *testing.T) {
	s := newDIDStore(t)
	s.files("f", "g")
	s.collections(command.TypeDataset, "d1", "d2")
	s.collections(command.TypeContainer, "cont")
	s.attach("cont", "d1", "d2")
	events := func(name string) string {
		all, err := didtest.Metadata(s.tx, "s", name)
		require.NoError(t, err)
		value, _ := did.FindMetadata(all, did.MetaEvents)
		return value
	}
	set := func(name, value string) *command.SetMetadata {
		return &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: map[string]string{did.MetaEvents: value}}}}
	}
	didDo(s, "root", catalogue.SetMetadata, set("f", `10`))
	s.attach("d1", "f", "g")
	require.Equal(t, "10", events("d1"))
	didDo(s, "root", catalogue.SetMetadata, set("g", `5`))
	require.Equal(t, "15", events("d1"))
	fresh := sized("new", 1)
	fresh.File.Meta = map[string]string{did.MetaEvents: `100`}
	didDo(s, "root", catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "s", Name: "d2", Rse: "ONE", Children: []*command.Child{fresh, sized("f", 10)}},
	}})
	require.Equal(t, "110", events("d2"))
	require.Empty(t, events("cont"))
	didDo(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "cont"})
	require.Equal(t, "125", events("cont"))

	didDo(s, "root", catalogue.SetMetadata, set("f", `null`))
	require.Equal(t, "100", events("d2"))
	didDo(s, "root", catalogue.DetachDIDs, detachFrom("d2", "new"))
	require.Empty(t, events("d2"))
	didDo(s, "root", catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "g"}}})
	require.Empty(t, events("d1"))
	require.Equal(t, "125", events("cont"), "what it had when it was closed")
	didRefused(s, command.CodeInvalidMetadata, "root", catalogue.SetMetadata, set("f", `9223372036854775808`))
}

// levelOneView returns an empty catalogue with the rules of the newest level.
func levelOneView(t *testing.T) kv.View {
	t.Helper()
	tx := txtest.New()
	kv.PutFeatureLevel(tx, kv.NewestFeatureLevel)
	return tx
}

func TestNumbersOfFeatureLevel0(t *testing.T) {
	tx := txtest.New()
	kv.PutFeatureLevel(tx, 0)
	for _, c := range [][2]string{{"run_number", "2147483648"}, {"panda_id", "-2147483649"}, {"events", "1099511627777"}, {"task_id", "5.0"}} {
		_, err := did.ValidateMetadata(tx, kv.Stamp{}, command.TypeFile, command.MetadataOf(map[string]string{c[0]: c[1]}))
		require.Equal(t, command.CodeInvalidMetadata, command.CodeOf(err), "%s", c)
	}
	_, err := did.ValidateMetadata(tx, kv.Stamp{}, command.TypeFile, command.MetadataOf(map[string]string{"run_number": "2147483647", "events": "1099511627776"}))
	require.NoError(t, err)
}

// The events of a dataset must fit into 64 bits, or the command is refused.
func TestManyEvents(t *testing.T) {
	s := newDIDStore(t)
	s.files("a", "b", "c")
	s.collections(command.TypeDataset, "ds", "other")
	s.collections(command.TypeContainer, "cont")
	s.attach("cont", "ds", "other")
	set := func(name, events string) *command.SetMetadata {
		return &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: map[string]string{"events": events}}}}
	}
	events := func(name string) string {
		meta, err := didtest.Metadata(s.tx, "s", name)
		require.NoError(t, err)
		text, _ := did.FindMetadata(meta, "events")
		return text
	}
	didDo(s, "root", catalogue.SetMetadata, set("a", "9223372036854775807"))
	didDo(s, "root", catalogue.SetMetadata, set("b", "1"))
	didDo(s, "root", catalogue.SetMetadata, set("c", "-1"))
	s.attach("ds", "a")
	didRefused(s, command.CodeInvalidValue, "root", catalogue.AttachDIDs, attachTo("ds", "b"))
	s.attach("ds", "b", "c") // their sum is small
	require.Equal(t, "9223372036854775807", events("ds"))
	didRefused(s, command.CodeInvalidValue, "root", catalogue.SetMetadata, set("b", "2"))
	s.attach("other", "a")
	didDo(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "cont"})
	require.Equal(t, "9223372036854775807", events("cont"))
	didDo(s, "root", catalogue.DetachDIDs, detachFrom("ds", "a"))
	require.Empty(t, events("ds"))
}

// TestTextOfAsTheDecoder compares TextOf with encoding/json.
func TestTextOfAsTheDecoder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		value := rapid.OneOf(
			rapid.StringMatching(`["ab\\ n0-]{0,6}`), rapid.String(), rapid.Map(rapid.String(), strconv.Quote), rapid.Map(rapid.String(), kv.JSONText),
			rapid.SampledFrom([]string{"null", "true", "-1", "1e5", "0x", " 5", ` "a" `, `"\u0041"`, "\"\x7f\"", `"\"`, `"`, `""`, "[]", "{}"}),
		).Draw(t, "value")
		var want string
		isText := json.Unmarshal([]byte(value), &want) == nil
		text, ok := did.TextOf(value)
		require.Equal(t, isText, ok, "%q", value)
		if ok {
			require.Equal(t, want, text, "%q", value)
		}
	})
}

// TestLayMetadata compares LayMetadata with maps.
func TestLayMetadata(t *testing.T) {
	entries := rapid.Custom(func(t *rapid.T) []did.MetadataEntry {
		all := rapid.MapOfN(rapid.StringMatching(`[a-e]{1,2}`), rapid.SampledFrom([]string{"", "1", "2"}), 0, 12).Draw(t, "entries")
		return entriesOf(all)
	})
	rapid.Check(t, func(t *rapid.T) {
		earlier, later := entries.Draw(t, "earlier"), entries.Draw(t, "later")
		want := map[string]string{}
		for _, e := range slices.Concat(earlier, later) {
			want[e.Key] = e.Value
		}
		require.Equal(t, entriesOf(want), did.LayMetadata(earlier, later))
		maps.DeleteFunc(want, func(_, value string) bool { return value == "" })
		require.Equal(t, entriesOf(want), did.MergeMetadata(earlier, later))
		if stored := slices.DeleteFunc(slices.Clone(earlier), func(e did.MetadataEntry) bool { return e.Value == "" }); len(stored) > 0 {
			require.Equal(t, did.MergeMetadata(stored, later), did.EditMetadata(stored, later))
		}
	})
}

func entriesOf(values map[string]string) []did.MetadataEntry {
	entries := make([]did.MetadataEntry, 0, len(values))
	for _, key := range slices.Sorted(maps.Keys(values)) {
		entries = append(entries, did.MetadataEntry{Key: key, Value: values[key]})
	}
	return entries
}
