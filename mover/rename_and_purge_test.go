package mover

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
)

const module = "github.com/dapple-catalogue/dapple/"

type listedPackage struct {
	ImportPath, Dir, Export string
	GoFiles, Imports        []string
}

// TestOnlyThePurgeDestroysFiles reads all packages of the program that use package storage. A new way to delete, rename
// or overwrite a file must go through deleter.renameFile or deleter.purgeFile.
func TestOnlyThePurgeDestroysFiles(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	listed, err := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,Imports", "../cmd/dapple").Output()
	require.NoError(t, err)
	exports, users := map[string]string{}, []listedPackage{}
	for decoder := json.NewDecoder(bytes.NewReader(listed)); decoder.More(); {
		var p listedPackage
		require.NoError(t, decoder.Decode(&p))
		if exports[p.ImportPath] = p.Export; slices.Contains(p.Imports, module+"storage") {
			users = append(users, p)
		}
	}
	positions := token.NewFileSet()
	config := types.Config{Importer: importer.ForCompiler(positions, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })}
	var found []string
	for _, p := range users {
		var files []*ast.File
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(positions, filepath.Join(p.Dir, name), nil, 0)
			require.NoError(t, err)
			files = append(files, file)
		}
		info := &types.Info{Uses: map[*ast.Ident]types.Object{}, Types: map[ast.Expr]types.TypeAndValue{}}
		_, err := config.Check(p.ImportPath, positions, files, info)
		require.NoError(t, err)
		for _, file := range files {
			found = append(found, dangersIn(strings.TrimPrefix(p.ImportPath, module), file, info)...)
		}
	}
	require.ElementsMatch(t, []string{
		"mover.purgeFile: Delete", "mover.renameFile: Rename",
		"mover.transferFile: Write", "mover.transferFile: Write", // both get the Content of mover.writeFile
		"mover.writeFile: Content with Displace",
		"internal/files/marker.writeMarker: Write", "internal/files/marker.writeMarker: Content that overwrites", // only at the path of the marker
		"cli/internal/copycmd.writeFile: Write", "cli/internal/copycmd.writeFile: Content that replaces nothing",
		// put deletes only the rest of its own broken upload, after it has found the same bytes at the start of the local file.
		"cli/internal/copycmd.compareStored: Delete",
		// trash restore --replace renames an edited original into the trash folder, where nothing purges it. Movers may
		// not do that in a catalogued folder. TestUndoKeepsEditsThatHaveNoOtherCopy looks for the edit on the disk.
		"cli/internal/removal.writeOriginal: Write", "cli/internal/removal.writeOriginal: Content that overwrites",
		"cli/internal/removal.writeOriginal: Rename",
	}, found)
}

// dangersIn lists the places in a file that can destroy a stored file.
func dangersIn(pkg string, file *ast.File, info *types.Info) (found []string) {
	for _, declaration := range file.Decls {
		place := pkg + ": "
		if function, is := declaration.(*ast.FuncDecl); is {
			place = pkg + "." + function.Name.Name + ": "
		}
		ast.Inspect(declaration, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.Ident:
				if used := info.Uses[node]; used != nil && isDangerous(pkg, used) {
					found = append(found, place+node.Name)
				}
			case *ast.CompositeLit:
				if info.TypeOf(node).String() == module+"storage.Content" {
					found = append(found, place+describeContent(node))
				}
			}
			return true
		})
	}
	return found
}

// isDangerous goes by signatures, so that another interface does not hide a call.
func isDangerous(pkg string, used types.Object) bool {
	function, is := used.(*types.Func)
	if !is || used.Pkg() == nil {
		return false
	}
	if used.Pkg().Path() == "os" {
		return pkg == "mover" && slices.Contains([]string{"Remove", "RemoveAll", "Rename", "Truncate", "Create", "OpenFile", "WriteFile"}, used.Name())
	}
	call := used.Name()
	for parameter := range function.Signature().Params().Variables() {
		call += " " + strings.TrimPrefix(parameter.Type().String(), module)
	}
	return slices.Contains([]string{"Delete context.Context", "Rename context.Context storage.Stored", "Write context.Context storage.Content"}, call)
}

func describeContent(literal *ast.CompositeLit) string {
	for _, element := range literal.Elts {
		field, is := element.(*ast.KeyValueExpr)
		if !is || types.ExprString(field.Key) != "Displace" {
			continue
		}
		switch value := types.ExprString(field.Value); {
		case strings.HasPrefix(value, "c.newDisplacer("):
			return "Content with Displace"
		case value == "neverDisplace":
			return "Content that replaces nothing"
		}
	}
	return "Content that overwrites"
}
