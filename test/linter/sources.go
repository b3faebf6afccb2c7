package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/unitchecker"
)

// sources has the Go files of a package as they were written. An analyzer gets the output of cgo instead, if a file imports C.
type sources struct {
	unit  unitchecker.Config
	once  sync.Once
	files []*source
}

type source struct {
	name    string // on the disk
	path    string // from the module's root
	content []byte
	syntax  *ast.File
}

func newSources(unit unitchecker.Config) *sources { return &sources{unit: unit} }

// all reads the files when they are first needed, which they are not for a dependency.
func (s *sources) all(fset *token.FileSet) []*source {
	s.once.Do(func() {
		for _, compiled := range s.unit.GoFiles {
			if err := s.read(fset, compiled); err != nil {
				log.Fatal(err)
			}
		}
	})

	return s.files
}

func (s *sources) read(fset *token.FileSet, compiled string) error {
	if isWrittenByCgo(compiled) {
		return nil
	}

	base := strings.Replace(filepath.Base(compiled), ".cgo1.go", ".go", 1)
	folder := strings.TrimPrefix(strings.TrimSuffix(s.unit.ImportPath, "_test")+"/", s.unit.Module.Path+"/")
	file := &source{name: filepath.Join(s.unit.Dir, base), path: path.Join(folder, base)}

	var err error
	if file.content, err = os.ReadFile(file.name); err != nil {
		return err
	}
	if file.syntax, err = parser.ParseFile(fset, file.name, file.content, parser.ParseComments|parser.SkipObjectResolution); err != nil {
		return err
	}

	s.files = append(s.files, file)
	return nil
}

// isWrittenByCgo reports whether a file comes from cgo alone, and stands for no file of the package.
func isWrittenByCgo(name string) bool { return strings.HasPrefix(filepath.Base(name), "_cgo_") }

// named returns the file that a position names, or nil. The folder does not count: cgo's cached output may name another clone.
func (s *sources) named(fset *token.FileSet, name string) *source {
	for _, file := range s.all(fset) {
		if filepath.Base(file.name) == filepath.Base(name) {
			return file
		}
	}

	return nil
}

// report reports a finding of a linter that gives lines and columns.
func (s *sources) report(pass *analysis.Pass, at token.Position, message string) {
	if isWrittenByCgo(at.Filename) {
		return
	}

	file := s.named(pass.Fset, at.Filename)
	if file == nil {
		pass.Reportf(token.NoPos, "%s: %s", at, message)
		return
	}

	lines := pass.Fset.File(file.syntax.Pos())
	start := lines.LineStart(min(max(at.Line, 1), lines.LineCount()))
	pass.Reportf(lines.Pos(lines.Offset(start)+max(at.Column-1, 0)), "%s", message)
}

// line returns the text of a line. The first has the number 1.
func (f *source) line(number int) string {
	lines := strings.Split(string(f.content), "\n")
	return lines[min(max(number, 1), len(lines))-1]
}
