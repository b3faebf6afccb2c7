package mover

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A new tool that declares replicas bad needs a reason that command.IsAutomaticReason recognises. Otherwise, movers
// take its declarations for a person's, and replace files in a folder that was catalogued in place.
func TestEveryDeclaringToolIsKnown(t *testing.T) {
	testrun.Slow(t)
	known := map[string]string{
		"catalogue/storage/damage/suspicious_search.go":        "TestSuspiciousReplicasAreDeclared checks its reason",
		"tools/storage/mover/damage.go":                        "TestDamageIsMended checks its reason",
		"tools/storage/mover/verify_repair.go":                 "it gives command.ReasonReadTwice, and TestNoAllClearWhileAFindingStays has a catalogued folder",
		"tools/storage/storagecheck/declare_and_quarantine.go": "only dapple check calls it",
		"cmd/dapple/storage/movercmd/check.go":                 "TestDumpAndCheck checks its reason",
		"tools/storage/locations/replace_marker.go":            "it gives command.ReasonMissing, as dapple check does",
		"client/declarations.go":                               "its caller gives the reason",
		"console/form/bad_declare.go":                          "a person gives the reason",
		"console/form/replica_rule_actions.go":                 "a person gives the reason",
		"tools/migration/declarations.go":                      "it repeats the declarations of Rucio, which has no folders in place",
		"tools/migration/lost_files.go":                        "it repeats the losses that Rucio knows",
	}
	declares := regexp.MustCompile(`\.Declare(Bad|BadAt|Damaged|Lost)\(|"/replicas/bad(/dids|/pfns)?"|&command\.Declare(Bad|BadPFNs|Damaged)\{`)
	tree := os.DirFS(testrun.InRepository("."))
	require.NoError(t, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == "httpapi", name == "test", entry.IsDir() && name != "." && name[0] == '.': // the API passes its caller's reason on
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go"), strings.HasSuffix(name, "_test.go"):
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if declares.Match(text) {
			require.Contains(t, known, name, "it declares replicas bad: test its reason, and list it here")
			delete(known, name)
		}
		return err
	}))
	require.Empty(t, known)
}
