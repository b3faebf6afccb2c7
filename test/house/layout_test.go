package house

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The linter bans clocks and random numbers by folder, and the table foreign bans imports by folder. Both must cover
// every package that the catalogue or the state machine imports, or apply could differ from node to node.
func TestBansCoverTheStateMachine(t *testing.T) {
	clockBan := clockBanPattern(t)
	module := goList(t, "-m")[0] + "/"
	checked := 0
	for _, dependency := range goList(t, append([]string{"-deps"}, stateMachinePackages(t)...)...) {
		pkg, ours := strings.CutPrefix(dependency, module)
		if !ours {
			continue
		}
		checked++
		if !clockBan.MatchString(pkg + "/") {
			t.Errorf("the state machine imports %s, where test/linter allows clocks: move it to catalogue", pkg)
		}
		if !bansImport(pkg, "math/rand") || !bansImport(pkg, "crypto/rand") || !bansImport(pkg, "net/http") {
			t.Errorf("the state machine imports %s, which may import anything: move it to catalogue", pkg)
		}
	}
	require.Greater(t, checked, 20)
}

// stateMachinePackages returns the folders of catalogue and fsm, without the helpers of tests.
func stateMachinePackages(t *testing.T) (folders []string) {
	t.Helper()
	for _, pkg := range productPackages(t) {
		if within(pkg.folder, "catalogue") || within(pkg.folder, "fsm") {
			folders = append(folders, "./"+pkg.folder)
		}
	}
	return folders
}

// clockBanPattern returns the pattern of the paths in which the linter bans clocks and random numbers.
func clockBanPattern(t *testing.T) *regexp.Regexp {
	t.Helper()
	declaration := regexp.MustCompile("(?m)^var stateMachine = regexp.MustCompile\\(`(.+)`\\)$")
	match := declaration.FindStringSubmatch(readText(t, "test/linter/settings.go"))
	require.NotNil(t, match)
	return regexp.MustCompile(match[1])
}

// Whoever looks for a command searches one tree. A command is a struct with a tag for the parser, or code that imports the parser.
func TestEveryCommandIsBelowCmd(t *testing.T) {
	declaresCommand := regexp.MustCompile("`[^`\n]*\\bcmd:\"|\"github.com/alecthomas/kong\"|\\*cli\\.Streams\\b")
	tree, found := os.DirFS("../.."), 0
	require.NoError(t, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == "test", entry.IsDir() && name != "." && name[0] == '.':
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go"), strings.HasSuffix(name, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		if declaresCommand.Match(source) {
			found++
			if !within(name, "cmd/dapple") {
				t.Errorf("%s has a command: move it below cmd/dapple", name)
			}
		}
		return nil
	}))
	require.Greater(t, found, 20)
}

// go mod tidy downloads the modules that a dependency and its tests import. So a test of the client that needs a node
// belongs in test/goclient.
func TestClientAndItsTestsImportNoServer(t *testing.T) {
	allowed := []string{
		goList(t, "-m")[0] + "/client", "google.golang.org/protobuf", "github.com/stretchr/testify", "go.uber.org/goleak",
	}
	const withTests = `{{join .Imports " "}} {{join .TestImports " "}} {{join .XTestImports " "}}`
	for _, imported := range goList(t, "-f", withTests, "./client/...") {
		host, _, _ := strings.Cut(imported, "/")
		if strings.Contains(host, ".") && !slices.ContainsFunc(allowed, func(pkg string) bool { return within(imported, pkg) }) {
			t.Errorf("client or its tests import %s: move a test that needs a node to test/goclient", imported)
		}
	}
}
