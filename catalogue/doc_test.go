package catalogue_test

import (
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// mappedPackage matches the folder in an item of the map in doc.go.
var mappedPackage = regexp.MustCompile(`(?m)^//   - ([a-z0-9/]+): `)

// readMap returns the lists of packages in doc.go.
func readMap(t *testing.T) (lists [][]string) {
	t.Helper()
	text, err := os.ReadFile("doc.go")
	require.NoError(t, err)

	for paragraph := range strings.SplitSeq(string(text), "\n//\n") {
		var list []string
		for _, item := range mappedPackage.FindAllStringSubmatch(paragraph, -1) {
			list = append(list, item[1])
		}
		lists = append(lists, list)
	}
	return lists
}

func TestMapListsEveryPackageOnce(t *testing.T) {
	var folders []string
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.Name() == "testdata" {
			return fs.SkipDir
		}

		folder := filepath.ToSlash(filepath.Dir(path))
		if filepath.Ext(path) == ".go" && folder != "." && !slices.Contains(folders, folder) {
			folders = append(folders, folder)
		}
		return nil
	})
	require.NoError(t, err)

	assert.ElementsMatch(t, folders, slices.Concat(readMap(t)...), "list A has the folders, and list B the map in doc.go")
}

func TestMapListsPackagesAfterTheirImports(t *testing.T) {
	for _, list := range readMap(t) {
		for i, folder := range list {
			pkg, err := build.ImportDir(folder, 0)
			require.NoError(t, err)

			for _, later := range list[i+1:] {
				assert.NotContains(t, pkg.Imports, "github.com/dapple-catalogue/dapple/catalogue/"+later, "doc.go lists %s too early", folder)
			}
		}
	}
}
