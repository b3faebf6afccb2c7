package importer

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// both rehearses an import and then runs it. It requires that both refuse the same lines and count the same.
func (s site) both(t *testing.T, cfg Config, text string) (lines []int, warnings []string) {
	t.Helper()
	if cfg.Targets = s.urls; cfg.User == "" {
		cfg.User, cfg.Password = testcluster.User, testcluster.Password
	}
	cfg.Refused, cfg.Warning = func(r Refusal) { lines = append(lines, r.Line); t.Log(r) }, func(text string) { warnings = append(warnings, text) }
	expected, err := Rehearse(t.Context(), cfg, func(File) {}, Source{Name: "in", Reader: strings.NewReader(text)})
	require.NoError(t, err)
	rehearsed := lines
	lines, warnings = nil, nil
	done, err := Run(t.Context(), cfg, Source{Name: "in", Reader: strings.NewReader(text)})
	require.NoError(t, err)
	require.ElementsMatch(t, lines, rehearsed)
	expected.Elapsed = done.Elapsed
	require.Equal(t, done, expected)
	return lines, warnings
}

func TestRehearsalAgreesWithTheImport(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s, folder := newSite(t), t.TempDir()
	s.addRSE(t, "LOOSE", false)
	require.NoError(t, s.UpdateRSE(t.Context(), "TWO", client.RSEUpdate{Writable: new(false)}))
	lines, _ := s.both(t, Config{Create: true, Scope: "data", RSE: "LOOSE", Meta: []string{"temp"}, Lenient: true}, strings.Join([]string{
		"name,size,rse,path,pfn,dataset,temp", "a,1,,a,,set,1", "a,1,ONE,,,set,2", "b c,1,ONE", "closed,1,TWO", "d,1,ONE,,davs://x/d", "e,1,,,davs://x/e",
		"f,1", "g,1,NEW,,,new:set", "h,1,low", "i,1,ONE,,,a", "j,1,ONE,elsewhere",
	}, "\n"))
	require.ElementsMatch(t, []int{3, 4, 5, 6, 7, 8, 10, 11, 12}, lines)
	lines, warnings := s.both(t, Config{RSE: "UNUSED", Meta: []string{"x"}}, `{"did":"data:a","size":2,"rse":"ONE"}`+"\n"+
		`{"did":"data:k","size":1,"rse":"LOOSE","path":"a"}`+"\n"+`{"did":"data:a","size":1,"rse":"ONE"}`)
	require.ElementsMatch(t, []int{1, 2}, lines)
	require.Len(t, warnings, 2)
	lines, _ = s.both(t, Config{Meta: []string{"*"}}, `{"did":"data:a","n":1.5}`+"\n"+`{"did":"data:none","n":1}`+"\n"+`{"did":"data:a","type":"x"}`)
	require.ElementsMatch(t, []int{2, 3}, lines)

	require.NoError(t, os.WriteFile(filepath.Join(folder, "m n"), []byte("abc"), 0o600))
	const sum = "900150983cd24fb0d6963f7d28e17f72  "
	lines, _ = s.both(t, Config{Create: true, PathNames: true, Scope: "paths", RSE: "LOOSE", Folder: folder}, sum+"m n\n"+sum+"gone\n"+sum+"/other/m\n")
	require.ElementsMatch(t, []int{2, 3}, lines)
	lines, _ = s.both(t, Config{Scope: "data", RSE: "ONE"}, `[{"Path":"/d/data/d0/8d/z","Size":1,"IsDir":false},{"Path":"z","Size":1,"IsDir":false}]`)
	require.Equal(t, []int{2}, lines)

	require.NoError(t, s.AddAccount(t.Context(), "joe", "USER", ""))
	require.NoError(t, s.AddIdentity(t.Context(), "joe", client.Identity{Identity: "joe", Type: "USERPASS"}, "long enough"))
	lines, _ = s.both(t, Config{User: "joe", Password: "long enough", Account: "joe", Create: true},
		"did,size,rse,created_at\ndata:p,1,ONE,2024-03-04\ndata:q,1,JOES,\n")
	require.ElementsMatch(t, []int{2, 3}, lines)
}

func TestImportActsAsRootOrAsTheUsersAccount(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	require.NoError(t, s.AddAccount(t.Context(), "joe", "USER", ""))
	importsAs := func(account, scope string) {
		t.Helper()
		lines, _ := s.both(t, Config{User: "joe", Password: "long enough", Create: true}, "did,size,rse\n"+scope+":a,1,ONE\n")
		owners, err := s.ScopeOwners(t.Context())
		require.NoError(t, err)
		require.Contains(t, owners, client.OwnedScope{Scope: scope, Account: account}, lines)
	}
	joe := client.Identity{Identity: "joe", Type: "USERPASS"}
	require.NoError(t, s.AddIdentity(t.Context(), "joe", joe, "long enough"))
	require.NoError(t, s.Call(t.Context(), "POST", []string{"accounts", "joe", "attr", "admin"}, map[string]any{"key": "admin", "value": "true"}, nil))
	importsAs("joe", "only")
	require.NoError(t, s.AddIdentity(t.Context(), "root", joe, "long enough"))
	importsAs("root", "several")
	require.NoError(t, s.DeleteIdentity(t.Context(), "joe", joe))
	asDefault := map[string]any{"identity": "joe", "authtype": "USERPASS", "email": "", "password": "long enough", "default": true}
	require.NoError(t, s.Call(t.Context(), "POST", []string{"accounts", "joe", "identities"}, asDefault, nil))
	importsAs("root", "otherdefault")
}

func TestMetaValues(t *testing.T) {
	t.Parallel()
	for cell, want := range map[string]any{
		"12": json.Number("12"), "-.5": json.Number("-0.5"), "+1e3": json.Number("1e3"), "12,5": json.Number("12.5"), "007": "007", "1e999": "1e999", "True": true, "-": "-",
	} {
		got, err := parseMetaCell("k", cell, true)
		require.NoError(t, err)
		require.Equal(t, want, got, cell)
	}
	for _, c := range [][3]string{{"k", "1,5", "ambiguous"}, {"k", "1 250,25", "thousands"}, {"k", "１２", "digits"}, {"eol_at", "04.03.2024", "swapped"}} {
		_, err := parseMetaCell(c[0], c[1], false)
		require.ErrorContains(t, err, c[2])
	}
	for cell, cause := range map[string]string{"1.500": "ambiguous", "1.234.567": "thousands", "#DIV/0!": "error of a spreadsheet", "#N/A": "error of a spreadsheet"} {
		_, err := parseMetaCell("k", cell, true)
		require.ErrorContains(t, err, cause, cell)
	}
}

func TestSettingsWithoutEffectAreNamed(t *testing.T) {
	t.Parallel()
	var warnings []string
	_, _, err := newSite(t).run(t, "did,size,rse\ndata:f,1,ONE\n", func(c *Config) {
		c.Folder, c.PathNames, c.Warning = t.TempDir(), true, func(text string) { warnings = append(warnings, text) }
	})
	require.NoError(t, err)
	require.Contains(t, strings.Join(warnings, "\n"), "--path-names had no effect")
	require.Contains(t, strings.Join(warnings, "\n"), "--folder had no effect")
}

// Names that begin with a long number look like the output of rclone ls.
func TestNumbersBeforeNamesAreNotTakenForSizes(t *testing.T) {
	t.Parallel()
	read := func(text string) error {
		_, err := Preview(t.Context(), Config{Scope: "s", RSE: "R"}, func(File) {}, Source{Name: "in", Reader: strings.NewReader(text)})
		return err
	}
	require.ErrorContains(t, read("202403041200 a.tif\n202403041201 b.tif\n"), "can be sizes or parts of names")
	for _, text := range []string{"       12 a\n", "202403041200 a\n1000000000 b\n", "1000000000 2024-03-04 06:00:00.000000000 a\n"} {
		require.NoError(t, read(text), text)
	}
}
