package importer

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// previewMeta reads a list with some columns of metadata.
func previewMeta(t *testing.T, text string, meta ...string) (files []File, said string) {
	t.Helper()
	cfg := Config{Scope: "s", Meta: meta, Refused: func(r Refusal) { said += r.String() + "\n" }, Warning: func(text string) { said += text + "\n" }}
	if _, err := Preview(t.Context(), cfg, func(f File) { files = append(files, f) }, Source{Name: "in", Reader: strings.NewReader(text)}); err != nil {
		said += err.Error()
	}
	return files, said
}

func TestAllColumnsIncludeNoControl(t *testing.T) {
	t.Parallel()
	for key, value := range map[string]string{
		"lifetime": "2", "purge_replicas": "true", "is_new": "true", "hidden": "true", "transient": "true", "access_cnt": "1",
		"eol_at": `"2099-01-01"`, "accessed_at": `"2020-01-01"`, "length": "12", "type": `"control"`, "account": `"a"`, "expired_at": "1",
	} {
		for _, list := range []string{"name,dye," + key + "\nf,GFP," + value + "\n", `{"name":"f","` + key + `":` + value + "}"} {
			files, said := previewMeta(t, list, "*")
			require.Empty(t, files, list)
			require.Contains(t, said, "rename it, for example to my_"+key, list)
		}
	}
	files, said := previewMeta(t, "name,Lifetime,project,run_number,transient\nf,2.4 ns,p,7,true\n", "*", "transient")
	require.Empty(t, said)
	require.Len(t, files[0].Meta, 4)
}

func TestLifetimeMustBeNamedAndWhole(t *testing.T) {
	t.Parallel()
	for list, cause := range map[string]string{
		"name,lifetime\nf,2.4 ns\n": "fraction of a second", "name,lifetime\nf,0.4ns\n": "fraction of a second", "name,lifetime\nf,2.5s\n": "fraction of a second",
		"name,lifetime\nf,2.4\n": "another name", "name,lifetime\nf,30\n": "no unit", `{"name":"f","lifetime":2.5}`: "fraction of a second", `{"name":"f","meta":{"lifetime":"2.5"}}`: "fraction of a second",
	} {
		files, said := previewMeta(t, list, "lifetime")
		require.Empty(t, files, list)
		require.Contains(t, said, cause, list)
	}
	files, said := previewMeta(t, `{"name":"f","meta":{"lifetime":2}}`)
	require.Empty(t, files)
	require.Contains(t, said, "--meta lifetime")
	files, said = previewMeta(t, `{"name":"f","meta":{"lifetime":null}}`)
	require.Len(t, files, 1, said)
}

func TestColumnsOfAnImportAreNoMetadata(t *testing.T) {
	t.Parallel()
	_, said := previewMeta(t, "name,state,pH\nf,solid,7\n", "*")
	require.Contains(t, said, "rename the column")
	_, said = previewMeta(t, "name,created_at,pH\nf,2024-03-04,7\n", "*")
	require.Contains(t, said, "created_at is not stored without an RSE")
}
