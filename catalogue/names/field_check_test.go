package names

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// schemaAt returns the default schema at a feature level.
func schemaAt(t *testing.T, level uint64) *Schema {
	t.Helper()
	tx := kv.NewMemStore()
	kv.PutFeatureLevel(tx, level)
	s, err := SchemaOf(tx)
	require.NoError(t, err)
	return s
}

// Values and path segments are checked since kv.Level8: an old log must replay to the same state.
func TestChecksByFeatureLevel(t *testing.T) {
	file := func(change func(*command.NewFile)) func(*Schema) error {
		f := &command.NewFile{Scope: "s", Name: "f", Adler32: "0cc737EB", Md5: strings.Repeat("a", 32), MetaRecord: command.MetadataOf(map[string]string{"k": "1"})}
		change(f)
		return func(s *Schema) error { return s.CheckNewFile(f) }
	}
	quarantined := func(path, scope, name string) func(*Schema) error {
		return func(s *Schema) error {
			return s.CheckQuarantined(&command.Quarantine_File{Path: path, Scope: scope, Name: name})
		}
	}
	unknownRSE := command.Errorf(command.CodeRSENotFound, "no such RSE")
	const ok, object, path = command.CodeOK, command.CodeInvalidObject, command.CodeInvalidPath
	for name, c := range map[string]struct {
		check func(*Schema) error
		want  [2]command.Code // at level 0, and since kv.Level8
	}{
		"file":                  {file(func(*command.NewFile) {}), [2]command.Code{}},
		"file's name":           {file(func(f *command.NewFile) { f.Name = "a b" }), [2]command.Code{ok, object}},
		"adler32":               {file(func(f *command.NewFile) { f.Adler32 = "0cc737e" }), [2]command.Code{ok, object}},
		"md5":                   {file(func(f *command.NewFile) { f.Md5 = strings.Repeat("g", 32) }), [2]command.Code{ok, object}},
		"metadata key":          {file(func(f *command.NewFile) { f.MetaRecord = command.MetadataOf(map[string]string{"a\x00": "1"}) }), [2]command.Code{ok, command.CodeInvalidMetadata}},
		"segment of a name":     {file(func(f *command.NewFile) { f.Name = "a/../b" }), [2]command.Code{ok, path}},
		"quarantined":           {quarantined("/a", "", "a b"), [2]command.Code{}},
		"quarantined, no path":  {quarantined("", "s", "f"), [2]command.Code{ok, path}},
		"quarantined, scope":    {quarantined("/a", "s\x00", "f"), [2]command.Code{ok, object}},
		"quarantined, segment":  {quarantined("/a/..", "s", "f"), [2]command.Code{ok, path}},
		"path":                  {func(s *Schema) error { return s.CheckPath("/a") }, [2]command.Code{}},
		"path of a directory":   {func(s *Schema) error { return s.CheckPath("/a/") }, [2]command.Code{ok, path}},
		"path with a segment":   {func(s *Schema) error { return s.CheckPath("/a/./b") }, [2]command.Code{ok, path}},
		"unknown RSE":           {func(s *Schema) error { return s.MissingRSE("NONE", unknownRSE) }, [2]command.Code{command.CodeRSENotFound, command.CodeRSENotFound}},
		"impossible RSE":        {func(s *Schema) error { return s.MissingRSE("a b", unknownRSE) }, [2]command.Code{command.CodeRSENotFound, object}},
		"DID of a foreign type": {func(s *Schema) error { return s.CheckDID(9, "a b") }, [2]command.Code{object, object}},
	} {
		require.Equal(t, c.want[0], command.CodeOf(c.check(schemaAt(t, 0))), "%s at level 0", name)
		require.Equal(t, c.want[1], command.CodeOf(c.check(schemaAt(t, kv.Level8))), "%s at level 8", name)
	}
}

func TestUnknownSchemaOfANewerProgram(t *testing.T) {
	tx := kv.NewMemStore()
	kv.PutFeatureLevel(tx, kv.NewestFeatureLevel)
	kv.PutSetting(tx, SettingSchema, "from-the-future")
	_, err := SchemaOf(tx)
	require.ErrorIs(t, err, kv.ErrRecord)
}

func TestPathTraversalIsABoolean(t *testing.T) {
	for value, want := range map[string]command.Code{"true": command.CodeOK, "false": command.CodeOK, "yes": command.CodeInvalidValue, "True": command.CodeInvalidValue} {
		require.Equal(t, want, command.CodeOf(CheckPathTraversal("", value)), value)
	}
}
