package house

import (
	"go/ast"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// storageFolders hold storage management. A reader of the catalogue can skip them.
var storageFolders = []string{"cmd/dapple/storage", "tools/storage", "httpapi/storage", "catalogue/storage"}

// neverCross lists the folders in which no file may import storage management, whatever the list below says.
var neverCross = []string{"cluster", "transport", "fsm", "command", "internal", "client", "console", "cmd/dapple/cli"}

// crossings lists the files outside storageFolders that import a package inside. Before you add one, try to put the
// new code below a folder storage, or into a file that is listed.
var crossings = []string{
	// These join the parts: they list commands, routes and periodic work, or start a mover for the demo.
	"catalogue/registry/registry.go",
	"cmd/dapple/cataloguecmd/commands.go",
	"cmd/dapple/program/dev_demo.go",
	"cmd/dapple/program/main.go",
	"httpapi/api.go",
	"httpapi/route_names.go",
	"node/rule_work.go",
	"node/suspicious_schedule.go",

	// Trust, the trash and transfers change in the same command as a file or a replica.
	"catalogue/bad_declare.go",
	"catalogue/cluster_setting.go",
	"catalogue/deliberate_deletion.go",
	"catalogue/deliberate_trashed.go",
	"catalogue/did_changes.go",
	"catalogue/file_replace.go",
	"catalogue/file_withdraw.go",
	"catalogue/history_prune.go",
	"catalogue/limit/rse_delete.go",
	"catalogue/outdated_copy.go",
	"catalogue/quarantine.go",
	"catalogue/replica_add_trust.go",
	"catalogue/replica_delete.go",
	"catalogue/replica_edit.go",
	"catalogue/replica_owner.go",
	"catalogue/replica_state.go",
	"catalogue/replica_tombstone.go",
	"catalogue/storedpath/in_trash.go",

	// These check, filter, index or correct the records of every table.
	"catalogue/confine/command.go",
	"catalogue/confine/refusal_text.go",
	"catalogue/confine/rows.go",
	"catalogue/indexes/indexes.go",
	"catalogue/invariants/invariants.go",
	"catalogue/invariants/lock.go",
	"catalogue/invariants/replica_trust.go",
	"catalogue/invariants/rule.go",
	"catalogue/invariants/subscription.go",
	"catalogue/invariants/traffic.go",
	"catalogue/invariants/transfer.go",
	"catalogue/invariants/trash.go",
	"catalogue/rewind/storage.go",
	"catalogue/upgrade/records.go",

	// These reads say what keeps a file, or count rules and transfers.
	"catalogue/query/deletion_preview.go",
	"catalogue/query/keepers.go",
	"catalogue/query/rule_ends.go",
	"httpapi/dids/did_deletion_preview.go",
	"httpapi/reports/problem_metrics.go",
	"httpapi/reports/replica_metrics.go",
	"httpapi/reports/reports.go",
	"httpapi/reports/transfer_metrics.go",
	"httpapi/reports/transfers.go",
	"httpapi/rses/rse_usage.go",

	// A new DID can bring its rules, and a file in the trash is not dark.
	"httpapi/dids/dids.go",
	"httpapi/replicas/quarantine.go",

	// These commands on the catalogue say what becomes of stored files, or take the location of a storage.
	"cmd/dapple/cataloguecmd/did_md5sum.go",
	"cmd/dapple/cataloguecmd/did_removal.go",
	"cmd/dapple/cataloguecmd/replica_delete_advice.go",
	"cmd/dapple/cataloguecmd/rse_keep_last_copies.go",
	"cmd/dapple/cataloguecmd/rse_protocol.go",
	"cmd/dapple/cataloguecmd/show_verification_and_trash.go",
}

func TestOnlyListedFilesImportStorageManagement(t *testing.T) {
	for _, folder := range slices.Concat(storageFolders, neverCross) {
		require.DirExists(t, "../../"+folder)
	}

	found := findCrossings(t, productFiles(t))
	assert.ElementsMatch(t, crossings, found, "list A is the table crossings, and list B has the files that import storage management")

	for _, name := range found {
		assert.False(t, withinAny(name, neverCross), "%s must not import storage management", name)
	}
}

func TestCrossingsAreFound(t *testing.T) {
	module := goList(t, "-m")[0]
	importing := func(pkg string) *ast.File { return parseGo(t, `package p; import other "`+module+"/"+pkg+`"`) }

	found := findCrossings(t, map[string]*ast.File{
		"fsm/crosses.go":                importing("catalogue/storage/rule"),
		"tools/storage/mover/inside.go": importing("catalogue/storage/rule"),
		"node/uses_a_driver.go":         importing("internal/storage"),
	})
	require.Equal(t, []string{"fsm/crosses.go"}, found)
}

// findCrossings returns the files outside storageFolders that import a package inside.
func findCrossings(t *testing.T, files map[string]*ast.File) (found []string) {
	t.Helper()
	module := goList(t, "-m")[0] + "/"
	isStorage := func(spec *ast.ImportSpec) bool {
		imported, err := strconv.Unquote(spec.Path.Value)
		require.NoError(t, err)
		return withinAny(strings.TrimPrefix(imported, module), storageFolders)
	}

	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !withinAny(name, storageFolders) && slices.ContainsFunc(files[name].Imports, isStorage) {
			found = append(found, name)
		}
	}
	return found
}

func withinAny(path string, folders []string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return within(path, folder) })
}
