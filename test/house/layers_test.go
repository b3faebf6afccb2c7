package house

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// layers says which of our packages may import which. A package belongs to the layer that lists its folder, or else the
// nearest folder above it. It may import its own layer, the layers that this one is on, and all below those.
// docs/develop/architecture.md explains the packages.
var layers = map[string]struct{ folders, on []string }{
	"tests": {
		folders: []string{"test", "internal/testkit", "catalogue/txtest", "catalogue/replaytest", "transport/transporttest"},
		on:      []string{"program"},
	},
	"program": {folders: []string{"cmd", "cli/program", "cli/internal/upgradecmd"}, on: []string{"node", "cli"}},

	// The server. Only the node joins the state machine to the cluster and to the API.
	"node":      {folders: []string{"node"}, on: []string{"httpapi", "console", "fsm"}},
	"httpapi":   {folders: []string{"httpapi"}, on: []string{"cluster", "catalogue", "storage", "client"}},
	"cluster":   {folders: []string{"cluster"}, on: []string{"transport"}},
	"transport": {folders: []string{"transport"}, on: []string{"command"}},
	"fsm":       {folders: []string{"fsm"}, on: []string{"catalogue"}},

	// These reach a cluster only through its API.
	"console": {folders: []string{"console"}, on: []string{"catalogue", "client"}},
	"cli":     {folders: []string{"cli"}, on: []string{"tools"}},
	"tools": {
		folders: []string{
			"bench", "importer", "migration", "mover", "notify", "ruciodb", "shadow", "storagecheck",
			"internal/cmdline", "internal/files/listing", "internal/files/marker", "internal/inuse",
		},
		on: []string{"catalogue", "storage", "client"},
	},

	// Both sides share these.
	"catalogue": {folders: []string{"catalogue", "internal/catalogue", "internal/text/where"}, on: []string{"command"}},
	"command":   {folders: []string{"command", "internal/catalogue/buffers"}, on: []string{"helpers"}},
	"storage":   {folders: []string{"storage", "backup", "dump"}, on: []string{"helpers"}},
	"client":    {folders: []string{"client", "internal/diagnosis/attention"}},
	"helpers":   {folders: []string{"internal"}},
}

func TestImportsGoDownward(t *testing.T) {
	for _, pkg := range productPackages(t) {
		layer := layerOf(pkg.folder)
		if layer == "" {
			t.Errorf("package %s is in no layer: add its folder to the table layers", pkg.folder)
			continue
		}

		for _, imported := range pkg.ours {
			if other := layerOf(imported); !mayImport(layer, other) {
				t.Errorf("package %s imports %s, but the layer %q is not below %q", pkg.folder, imported, other, layer)
			}
		}
	}
}

func TestLayersNameWhatExists(t *testing.T) {
	for name, layer := range layers {
		for _, folder := range layer.folders {
			assert.DirExists(t, "../../"+folder)
		}
		for _, below := range layer.on {
			assert.Contains(t, layers, below, "the layer %s is on it", name)
		}
	}
}

// One more word in the table can allow many imports. The design relies on these bans.
func TestLayersKeepThePartsApart(t *testing.T) {
	for pkg, banned := range map[string][]string{
		"client":    {"command", "internal/text/units"},
		"command":   {"catalogue/kv", "client"},
		"catalogue": {"fsm", "transport", "storage", "client", "catalogue/txtest"},
		"fsm":       {"transport", "cluster", "httpapi", "storage", "client"},
		"cluster":   {"catalogue/kv", "fsm", "httpapi", "client"},
		"httpapi":   {"fsm", "console", "mover"},
		"console":   {"fsm", "cluster", "httpapi"},
		"node":      {"mover", "cli"},
		"mover":     {"fsm", "cluster", "httpapi", "cli"},
		"cli":       {"fsm", "cluster", "httpapi", "node"},
		"cmd":       {"internal/testkit/ports", "test/compat"},
	} {
		for _, imported := range banned {
			assert.False(t, mayImport(layerOf(pkg), layerOf(imported)), "%s may import %s", pkg, imported)
		}
	}
}

// layerOf returns the layer of one of our packages, or "" if it has none.
func layerOf(pkg string) string {
	found, nearest := "", ""
	for name, layer := range layers {
		for _, folder := range layer.folders {
			if within(pkg, folder) && len(folder) > len(nearest) {
				found, nearest = name, folder
			}
		}
	}

	return found
}

// mayImport reports whether the packages of a layer may import those of another.
func mayImport(layer, other string) bool {
	if layer == other {
		return true
	}

	return slices.ContainsFunc(layers[layer].on, func(below string) bool { return mayImport(below, other) })
}
