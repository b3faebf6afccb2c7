package house

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// floors lists the top folders of the product, from the top down. A package may import its own top folder and those
// of lower floors, but not the other folder of its floor. docs/develop/architecture.md draws the same floors.
var floors = [][]string{
	{"cmd"},
	{"node", "tools"},
	{"console"},
	{"httpapi", "fsm"},
	{"cluster", "catalogue"},
	{"transport"},
	{"command", "internal"},
	{"client"},
}

// apart lists what a folder must not import although it lies below. The design relies on these bans.
var apart = map[string][]string{
	"command":                 {"client"},
	"catalogue":               {"transport", "client"},
	"fsm":                     {"cluster", "transport", "client"},
	"cluster":                 {"client"},
	"tools":                   {"console", "httpapi", "fsm", "cluster", "transport"},
	"console":                 {"httpapi", "fsm", "cluster", "transport"},
	"cmd/dapple/cli":          server,
	"cmd/dapple/cataloguecmd": server,
	"cmd/dapple/storage":      server,
}

// server has the folders that commands reach only through the API.
var server = []string{"node", "console", "httpapi", "fsm", "cluster", "transport"}

func TestImportsGoDownward(t *testing.T) {
	for _, pkg := range productPackages(t) {
		require.GreaterOrEqual(t, floorOf(pkg.folder), 0, "package %s is on no floor", pkg.folder)

		for _, imported := range pkg.ours {
			assert.True(t, mayImport(pkg.folder, imported), "package %s must not import %s", pkg.folder, imported)
		}
	}
}

func TestForbiddenImportsAreFound(t *testing.T) {
	for pkg, imported := range map[string]string{
		"client":       "internal/units",
		"catalogue":    "catalogue/txtest",
		"cluster/core": "catalogue/kv",
		"httpapi":      "fsm",
		"fsm/disk":     "transport",
		"node":         "tools/storage/mover",
		"console":      "httpapi/edge",
		"cmd/dapple":   "test/kit/ports",
	} {
		assert.False(t, mayImport(pkg, imported), "%s may import %s", pkg, imported)
	}
}

// A newcomer finds the design in the names at the root, and each package where its subject is.
func TestTreeShowsTheDesign(t *testing.T) {
	for _, folder := range slices.Concat(floors...) {
		assert.DirExists(t, "../../"+folder)
	}
	for folder := range apart {
		assert.DirExists(t, "../../"+folder)
	}

	for _, pkg := range productPackages(t) {
		assert.NotContains(t, pkg.folder+"/", "/internal/", "the product has one folder internal, at the root")
	}
}

func mayImport(pkg, imported string) bool {
	if isForTests(imported) {
		return false
	}

	if pkg == "console" && imported == "httpapi/limits" { // its pages wait as the API's requests do
		return true
	}

	for folder, banned := range apart {
		if within(pkg, folder) && slices.Contains(banned, topFolder(imported)) {
			return false
		}
	}

	return topFolder(pkg) == topFolder(imported) || floorOf(pkg) < floorOf(imported)
}

// floorOf returns the index of a package's floor, or -1.
func floorOf(pkg string) int {
	return slices.IndexFunc(floors, func(floor []string) bool { return slices.Contains(floor, topFolder(pkg)) })
}

func topFolder(pkg string) string {
	folder, _, _ := strings.Cut(pkg, "/")
	return folder
}

// isForTests reports whether only tests may import a package: one below test, or one such as catalogue/txtest.
func isForTests(pkg string) bool { return within(pkg, "test") || strings.HasSuffix(pkg, "test") }
