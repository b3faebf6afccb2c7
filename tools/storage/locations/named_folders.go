// Package locations sets up and finds the RSEs of folders and servers for the commands add, put, get and verify,
// reads their replicas from the catalogue, and remembers which local folders a user has named.
package locations

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// namedFile returns the path of the file that lists the folders that the user has named. Commands
// write only below these folders, because the catalogue may name any path. Each line has the URL of
// a node, a tab, and a folder. It is a separate file because earlier versions refuse new keys in
// config.yaml.
func namedFile() (string, error) {
	folder, err := os.UserConfigDir()
	return filepath.Join(folder, "dapple", "folders"), err
}

// Named returns the local folders that the user has given to earlier commands for any of the client's nodes.
// Commands write only below these folders.
func Named(api *client.Client) (folders []string, err error) {
	file, err := namedFile()
	if err != nil {
		return nil, nil //nolint:nilerr // a service without a home has named none
	}
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		node, folder, _ := strings.Cut(line, "\t")
		// Ignore a truncated last line, whose path could be that of a parent folder.
		folder, whole := strings.CutSuffix(folder, "\n")
		if whole && filepath.IsAbs(folder) && slices.Contains(api.URLs(), node) && !slices.Contains(folders, folder) {
			folders = append(folders, folder)
		}
	}
	return folders, nil
}

// Name adds a folder to the saved list of local folders below which the user's commands may write. Its path must be
// absolute and without symbolic links.
func Name(api *client.Client, folder string) error {
	known, err := Named(api)
	if err != nil || slices.Contains(known, folder) {
		return err
	}
	var lines string
	for _, node := range api.URLs() {
		lines += node + "\t" + folder + "\n"
	}
	if err := appendNamed(lines); err != nil {
		return fmt.Errorf("remember the folder %s: %w", folder, err)
	}
	return nil
}

// appendNamed appends lines to the file that lists the folders below which the user's commands may write. It uses a
// single write, so that concurrent commands lose no lines.
func appendNamed(lines string) error {
	name, err := namedFile()
	if err == nil {
		err = os.MkdirAll(filepath.Dir(name), 0o700)
	}
	if err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(lines)
	return errors.Join(err, file.Close())
}

// Canonical returns an absolute path without symbolic links. The end of the path need not exist.
func Canonical(path string) (string, error) {
	return filetree.Ask(path, func() (string, error) { return resolvePath(path) })
}

func resolvePath(path string) (string, error) {
	if path == "" {
		return "", errors.New("the path is empty")
	}
	// Resolve links before calling filepath.Abs, which would simplify "link/.." without following the link.
	resolved, err := filepath.EvalSymlinks(path)
	if parent, base := filepath.Split(strings.TrimRight(path, "/")); errors.Is(err, fs.ErrNotExist) && base != "" && base != "." {
		if _, broken := os.Lstat(path); broken == nil {
			return "", fmt.Errorf("%s is a symbolic link that leads nowhere", path)
		}
		resolved, err = resolvePath(parent + ".")
		return filepath.Join(resolved, base), err
	} else if errors.Is(err, fs.ErrNotExist) && parent != "" {
		return resolvePath(strings.TrimRight(parent, "/"))
	}
	if err != nil || filepath.IsAbs(resolved) {
		return resolved, err
	}
	here, err := os.Getwd()
	if err == nil {
		here, err = filepath.EvalSymlinks(here)
	}
	return filepath.Join(here, resolved), err
}

// Within reports whether a clean path equals folder or is below it.
func Within(path, folder string) bool {
	below, found := strings.CutPrefix(filepath.ToSlash(path), strings.TrimSuffix(filepath.ToSlash(folder), "/"))
	return found && (below == "" || below[0] == '/')
}
