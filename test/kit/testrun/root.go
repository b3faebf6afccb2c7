package testrun

import (
	"os"
	"path/filepath"
)

// root is found before the tests start, because some of them change the working folder.
var root = findRoot()

// InRepository returns the absolute path of a file or folder, given its path from the root of the repository.
func InRepository(name string) string { return filepath.Join(root, name) }

// findRoot returns the nearest folder above the test's package that has a go.mod. Outside a module, it returns ".".
func findRoot() string {
	folder, err := os.Getwd()
	if err != nil {
		return "."
	}

	for ; folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if _, err := os.Stat(filepath.Join(folder, "go.mod")); err == nil {
			return folder
		}
	}

	return "."
}
