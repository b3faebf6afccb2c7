package rseattr

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// sources returns the files with an extension below a folder as one text, without tests.
func sources(t *testing.T, folder, extension string) string {
	t.Helper()
	var all strings.Builder
	require.NoError(t, filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, extension) || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "/tests/") {
			return err
		}
		b, err := os.ReadFile(path)
		all.Write(b)
		return err
	}))
	return all.String()
}

// An attribute has an effect if and only if the server or the mover names it.
func TestTheCodeReadsWhatHasAnEffect(t *testing.T) {
	var code string
	for _, folder := range []string{"catalogue", "httpapi", "tools/storage/mover"} {
		code += sources(t, testrun.InRepository(folder), ".go")
	}
	code = strings.Replace(code, sources(t, ".", ".go"), "", 1) // this package lists all attributes
	for _, constant := range regexp.MustCompile(`(\w+) += (".+")`).FindAllStringSubmatch(sources(t, "attrname.go", ".go"), -1) {
		code = regexp.MustCompile(`rseattr\.`+constant[1]+`\b`).ReplaceAllString(code, constant[2])
	}
	for key, why := range attributes {
		if key == "skip_upload_stat" { // only Rucio's client reads it
			continue
		}
		named := strings.Contains(code, `"`+key+`"`) || strings.Contains(code, `"`+key+`=true"`) ||
			strings.Contains(code, "listed:"+key) || strings.Contains(code, "{"+key+"}")
		require.Equal(t, why == "", named, key)
	}
}

func TestEverySettingOfRucioIsKnown(t *testing.T) {
	source := os.Getenv("RUCIO_SOURCE")
	if source == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source")
	}
	code := sources(t, filepath.Join(source, "lib", "rucio"), ".py")
	class := regexp.MustCompile(`(?s)\nclass RseAttr:.*?\n\n\n`).FindString(code)
	keys := regexp.MustCompile(`(?m)^    [A-Z0-9_]+ = '(\w+)'$`).FindAllStringSubmatch(class, -1)
	require.GreaterOrEqual(t, len(keys), 43)
	for _, key := range keys {
		require.Contains(t, attributes, key[1])
	}
	for key := range attributes {
		require.True(t, regexp.MustCompile(`['"=]`+key+`['"=]`).MatchString(code), "Rucio does not read %s", key)
	}
	extended := regexp.MustCompile(`\['extended_attributes'\]\['(\w+)'\]`).FindAllStringSubmatch(code, -1)
	require.NotEmpty(t, extended)
	for _, key := range extended {
		require.Contains(t, protocolAttributes, key[1])
	}
	sections := regexp.MustCompile(`config_get\w*\(\s*(?:section=)?['"]([\w-]+)['"]`).FindAllStringSubmatch(code, -1)
	require.NotEmpty(t, sections)
	for _, section := range sections {
		_, listed := options[section[1]+"/*"]
		require.True(t, listed || slices.Contains(otherSections, section[1]), section[1])
	}
}

func TestOptions(t *testing.T) {
	for name, want := range map[string]bool{
		"root-proxy-internal/NEAR": false, "credentials/signature_lifetime": false, "my-program/batch": false,
		"credentials/gcs": true, "conveyor/scheme": true, "undertaker/purge_all_replicas": true,
	} {
		section, option, _ := strings.Cut(name, "/")
		why, ignored := OptionNoEffect(section, option)
		require.Equal(t, want, ignored, name)
		require.Equal(t, want, why != "", name)
	}
}

func TestNotes(t *testing.T) {
	require.Empty(t, Notes(map[string]any{"site": "X", "tier": 1}))
	require.Len(t, Notes(attributes), len(slices.DeleteFunc(slices.Collect(maps.Values(attributes)), func(why string) bool { return why == "" })))
	require.Equal(t, []string{
		"A and 1 more: the attribute fts has no effect in Dapple: " + noFTS,
		"C: the extended attribute tfc has no effect in Dapple: " + protocolAttributes["tfc"],
	}, DocumentNotes([]byte(`{"rses": {"B": {"attributes": {"fts": "x"}}, "A": {"attributes": {"fts": "x", "site": "y"}}, "D": 5,
		"C": {"protocols": [{"extended_attributes": "text"}, {"extended_attributes": {"tfc": []}}]}}}`)))
	require.Empty(t, DocumentNotes([]byte(`{`)))
}
