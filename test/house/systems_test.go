package house

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The type checker finds calls that a system lacks in seconds. A build for that system would take minutes.
// On macOS, it checks the tests too, because developers run them there.
func TestTypesOnEverySystemWithoutC(t *testing.T) {
	if !testrun.Long() {
		t.Skip("it reads the source of all modules, and needs DAPPLE_LONG")
	}
	for system, pattern := range map[string]string{"linux": "./...", "darwin": "./...", "windows": "./cmd/dapple"} {
		t.Run(system, func(t *testing.T) {
			loaded, err := packages.Load(&packages.Config{
				Context: t.Context(),
				Dir:     "../..",
				Mode:    packages.LoadTypes | packages.NeedDeps | packages.NeedSyntax,
				Tests:   system == "darwin",
				Env:     append(os.Environ(), "GOOS="+system, "GOARCH=amd64", "CGO_ENABLED=0"),
				ParseFile: func(files *token.FileSet, name string, source []byte) (*ast.File, error) {
					return parser.ParseFile(files, name, source, parser.SkipObjectResolution)
				},
			}, pattern)
			require.NoError(t, err)
			require.NotEmpty(t, loaded)
			require.Zero(t, packages.PrintErrors(loaded))
		})
	}
}
