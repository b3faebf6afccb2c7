package confined

import (
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/catalogue/registry"
)

var update = flag.Bool("update", false, "write the files in testdata")

func requirePinned(t *testing.T, file string, lines []string, advice string) {
	t.Helper()
	require.Greater(t, len(lines), 10)
	slices.Sort(lines)
	got := strings.Join(slices.Compact(lines), "\n") + "\n"
	if *update {
		require.NoError(t, os.WriteFile(file, []byte(got), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), got, "%s Then run this test with -update.", advice)
}

func TestFieldsOfOpenCommandsArePinned(t *testing.T) {
	open := findInSource(t, "../../catalogue/confine/command.go", `\bcommand\.(?:Type)?(\w+)`)
	var lines []string
	var add func(m protoreflect.MessageDescriptor)
	add = func(m protoreflect.MessageDescriptor) {
		line := string(m.Name()) + ":"
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			line += " " + string(f.Name())
			if f.Message() != nil {
				add(f.Message())
			}
		}
		lines = append(lines, line)
	}
	for _, c := range registry.All {
		if m := c.New().ProtoReflect().Descriptor(); slices.Contains(open, string(m.Name())) {
			add(m)
		}
	}
	requirePinned(t, "testdata/command_fields.txt", lines, "If a new field can name anything of another scope, confine.Admit must check it.")
}

// Only a request's own views filter the catalogue, unless they are opened as unconfined.
func TestUnfilteredViewsArePinned(t *testing.T) {
	var lines []string
	require.NoError(t, fs.WalkDir(os.DirFS("../.."), "httpapi", func(name string, _ fs.DirEntry, err error) error {
		require.NoError(t, err)
		if filepath.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join("../..", name), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		function := ""
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.FuncDecl:
				function = node.Name.Name
			case *ast.CallExpr:
				called := types.ExprString(node.Fun)
				opensStore := strings.HasSuffix(called, ".View") && !strings.HasSuffix(called, "req.View")
				skipsFilter := slices.ContainsFunc(node.Args, func(arg ast.Expr) bool { return strings.Contains(types.ExprString(arg), "unconfined") })
				if opensStore || skipsFilter {
					lines = append(lines, filepath.Dir(name)+" "+function)
				}
			}
		}
		return nil
	}))
	requirePinned(t, "testdata/unfiltered_views.txt", lines, "Use req.View or req.ReadLocal, unless nothing from that view can reach a confined account.")
}
