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
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const module = "github.com/dapple-catalogue/dapple/"

type listedPackage struct {
	ImportPath, Dir, Export string
	GoFiles, Imports        []string
}

// TestOnlyThePurgeDestroysFiles reads package storage and all its users. A new way to delete, rename or overwrite a file
// must go through deleter.renameFile or deleter.purgeFile, or be listed here with the reason why it loses nothing.
// Either way, it needs a row in the table of DESIGN.md.
func TestOnlyThePurgeDestroysFiles(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	listed, err := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,Imports", module+"cmd/dapple").Output()
	require.NoError(t, err)
	exports, users := map[string]string{}, []listedPackage{}
	for decoder := json.NewDecoder(bytes.NewReader(listed)); decoder.More(); {
		var p listedPackage
		require.NoError(t, decoder.Decode(&p))
		if exports[p.ImportPath] = p.Export; slices.Contains(p.Imports, module+"internal/storage") || touchesStoredFiles(strings.TrimPrefix(p.ImportPath, module)) {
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
	require.ElementsMatch(t, callersOutsideStorage(found), callersInDesign(t), "the table in DESIGN.md must name each function that can destroy a file, and no other")
	require.ElementsMatch(t, []string{
		"mover.purgeFile: Delete", "mover.renameFile: Rename",
		"mover.transferFile: Write", "mover.transferFile: Write", // both get the Content of mover.writeFile
		"mover.writeFile: Content with Displace",
		"marker.writeMarker: Write", "marker.writeMarker: Content that overwrites", // only at the path of the marker
		"copycmd.sendFile: Write", "copycmd.sendFile: Content that replaces nothing",
		// put deletes only the rest of its own broken upload, after it has found the same bytes at the start of the local file.
		"copycmd.compareStored: Delete",
		// trash restore --replace renames an edited original into the trash folder, where nothing purges it. Movers may
		// not do that in a catalogued folder. TestUndoKeepsEditsThatHaveNoOtherCopy looks for the edit on the disk.
		"removal.writeOriginal: Write", "removal.writeOriginal: Content that overwrites",
		"removal.writeOriginal: Rename",

		// These pass the catalogue's terms to checkPurge.
		"mover.applyFate: purgeFile", "mover.displaceFile: purgeFile", "mover.purgeEntry: purgeFile",
		"mover.trashDarkFile: purgeFile",

		// These move a file to the trash once it has an entry, or back to a free path.
		"mover.applyFate: trashFile", "mover.displaceFile: trashFile", "mover.trashFile: moveToTrash", "mover.trashDarkFile: moveToTrash",
		"mover.moveToTrash: renameFile", "mover.trashDarkFile: renameFile",
		"mover.moveBack: renameFile", "mover.restoreFile: moveBack", "mover.purgeEntry: moveBack",

		// A dangling link has no content.
		"mover.deleteLink: purgeFile",

		// These tidy an entry's folders, on a server only after they have taken the file out.
		"mover.moveBack: removeFolders", "mover.purgeEntry: removeFolders", "mover.trashDarkFile: removeFolders",
		"mover.removeFolders: RemoveTrashFolders", "mover.removeLocalFolders: removeFolders",

		// These carry out a caller's deletion or upload, or only compare a method.
		"storage.Delete: Remove", "storage.Delete: RemoveObject", "storage.Delete: removeFile",
		"storage.Delete: removeName", "storage.Delete: removeName", "storage.removeFile: Remove",
		"storage.removeName: MethodDelete", "storage.RemoveTrashFolders: MethodDelete", "storage.RemoveTrashFolders: Remove",
		"storage.removeEmptyFolders: Rmdir", "storage.uploadFile: sendPut", "storage.putInNew: sendPut",
		"storage.sendPut: MethodPut", "storage.RoundTrip: MethodDelete", "storage.RoundTrip: MethodPut",
		"storage.checkTwin: MethodDelete", "storage.Remove: Remove",

		// A move overwrites nothing. It removes its source only after it has checked the target, or else its own copy.
		"storage.Rename: Delete", "storage.Rename: Delete", "storage.copyFrom: Content that overwrites",
		"storage.moveLink: Remove", "storage.moveLink: Remove", "storage.moveMakingFolder: sendMove",
		"storage.moveMakingFolder: sendMove", "storage.renameBetween: Renameat2", "storage.renameByCopy: Content that overwrites",
		"storage.renameByCopy: Delete", "storage.renameByCopy: Delete", "storage.renameByCopy: Write",
		"storage.renameByLink: Remove", "storage.renameByLink: Remove", "storage.renameByLink: Rename",
		"storage.renameNew: sendMove",

		// These overwrite only without Content.Displace. With it, a broken upload goes to the trash.
		"storage.Write: Rename", "storage.renameOver: removeName", "storage.renameOver: sendMove",
		"storage.renameOver: sendMove", "storage.writeBeside: removeName", "storage.writeBeside: renameOver",
		"storage.writeInPlace: removeName", "storage.deletePart: Delete",

		// These handle temporary files with names of their own, and backups.
		"storage.RemoveParts: RemoveIncompleteUpload", "storage.removeParts: Remove", "storage.removeBeside: Remove",
		"storage.removeBeside: removeName", "storage.removeLocalCopy: removeName", "storage.probe: Content that overwrites",
		"storage.probe: Content that overwrites", "storage.probe: Remove", "storage.probe: removeName",
		"storage.probe: sendPut", "storage.probe: sendPut", "storage.replaceFile: Remove",
		"storage.Put: Rename", "storage.removeStale: Remove",
		"storage.putStream: Content that overwrites", "storage.putStream: Content that overwrites",

		// get and put remove their own temporary files. get replaces a file only with --overwrite.
		"copycmd.abandonFile: Remove", "copycmd.close: Remove", "copycmd.listFiles: Remove",
		"copycmd.lockFile: Remove", "copycmd.removeParts: RemoveParts", "copycmd.renameToFinal: Remove",
		"copycmd.renameToFinal: Rename", "copycmd.updateSize: Truncate", "copycmd.writerAt: Truncate",

		// free unlinks an original after it has read an equal copy, or a second name of the same inode.
		"freecmd.removeOriginal: Remove", "freecmd.renameBack: Remove", "freecmd.renameUnlessTaken: Rename",

		// These change their own probe and cache.
		"removal.isWritable: Remove", "addcmd.openStamps: Truncate",

		// These requests go to the catalogue, and remove a tombstone or the records of originals.
		"removal.cancelDeletion: MethodPut", "removal.deleteRecords: MethodDelete",
	}, found)
}

// callersOutsideStorage returns the functions of some dangers, as package.function. The table has one row for package storage.
func callersOutsideStorage(dangers []string) (callers []string) {
	for _, danger := range dangers {
		if caller, _, _ := strings.Cut(danger, ":"); !strings.HasPrefix(caller, "storage.") {
			callers = append(callers, caller)
		}
	}
	slices.Sort(callers)
	return slices.Compact(callers)
}

// callersInDesign returns the functions in the second column of the design page's table.
func callersInDesign(t *testing.T) (callers []string) {
	t.Helper()
	page, err := os.ReadFile("DESIGN.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "## What deletes, moves or overwrites a stored file\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if columns := strings.Split(line, "|"); len(columns) > 2 {
			callers = append(callers, regexp.MustCompile(`\w+\.\w+`).FindAllString(columns[2], -1)...)
		}
	}
	slices.Sort(callers)
	return slices.Compact(callers)
}

// dangersIn lists the places in a file that can destroy a stored file.
func dangersIn(pkg string, file *ast.File, info *types.Info) (found []string) {
	for _, declaration := range file.Decls {
		place := path.Base(pkg) + ": "
		if function, is := declaration.(*ast.FuncDecl); is {
			place = path.Base(pkg) + "." + function.Name.Name + ": "
		}
		ast.Inspect(declaration, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.Ident:
				if used := info.Uses[node]; used != nil && isDangerous(pkg, used) {
					found = append(found, place+node.Name)
				}
			case *ast.CompositeLit:
				if info.TypeOf(node).String() == module+"internal/storage.Content" {
					found = append(found, place+describeContent(node))
				}
			}
			return true
		})
	}
	return found
}

// destroyers are the names, by package, that delete, truncate or move a file, or that lead straight to such a call.
var destroyers = map[string][]string{
	"os":      {"Remove", "RemoveAll", "Rename", "Truncate", "O_TRUNC"},
	"syscall": {"Rmdir", "Unlink", "Unlinkat", "Rename", "Renameat"},
	"unix":    {"Rmdir", "Unlink", "Unlinkat", "Rename", "Renameat", "Renameat2"},
	"http":    {"MethodDelete", "MethodPut"},
	"minio":   {"RemoveObject", "RemoveObjects", "RemoveIncompleteUpload"},
	"storage": {"Remove", "RemoveTrashFolders", "RemoveParts", "removeName", "removeFile", "renameOver", "sendMove", "sendPut"},
	"mover":   {"purgeFile", "removeFolders", "renameFile", "moveToTrash", "trashFile", "moveBack"},
}

// touchesStoredFiles reports whether a package handles stored files or originals with calls of the operating system or of HTTP.
func touchesStoredFiles(pkg string) bool {
	return slices.Contains([]string{
		"internal/storage", "tools/storage/storagecheck", "tools/storage/mover", "tools/storage/marker", "cmd/dapple/storage/copycmd", "cmd/dapple/storage/freecmd", "cmd/dapple/storage/addcmd",
		"tools/storage/removal", "tools/storage/renaming", "cmd/dapple/storage/trashcmd", "tools/storage/localcopies", "cmd/dapple/storage/verifycmd",
	}, pkg)
}

// isDangerous goes by signatures, so that another interface does not hide a call.
func isDangerous(pkg string, used types.Object) bool {
	if used.Pkg() != nil && touchesStoredFiles(pkg) && slices.Contains(destroyers[used.Pkg().Name()], used.Name()) {
		return true
	}
	function, is := used.(*types.Func)
	if !is || used.Pkg() == nil {
		return false
	}
	if used.Pkg().Path() == "os" {
		return pkg == "tools/storage/mover" && slices.Contains([]string{"Create", "OpenFile", "WriteFile"}, used.Name())
	}
	call := used.Name()
	for parameter := range function.Signature().Params().Variables() {
		call += " " + strings.TrimPrefix(parameter.Type().String(), module)
	}
	return slices.Contains([]string{"Delete context.Context", "Rename context.Context internal/storage.Stored", "Write context.Context internal/storage.Content"}, call)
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
