package filetree

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// systemFiles match, in lower case, the names that operating systems, file servers and office programs leave in folders.
// docs/reference/folders.md lists them.
var systemFiles = []string{
	"lost+found", ".trash-[0-9]*",
	".ds_store", "._*", ".fseventsd", ".spotlight-v100", ".temporaryitems", ".trashes", "icon\r",
	"thumbs.db", "desktop.ini", "$recycle.bin", "system volume information",
	"~$*", ".~lock.*#",
	".snapshot", ".snapshots", "~snapshot", "#snapshot", "@recently-snapshot", ".zfs", "@eadir", "#recycle", "@recycle",
	".nfs" + strings.Repeat("[0-9a-f]", 8) + "*",
}

func isSystemFile(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(systemFiles, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the patterns are valid
		return matches
	})
}

// Patterns select the files and folders to leave out. A pattern without a slash matches a name at any depth, and any
// other a path from the top folder. A pattern that ends with a slash matches only folders.
type Patterns []string

// Check returns an error for a pattern that is malformed, or that would not match the paths that the user probably
// means.
func (p Patterns) Check() error {
	for _, pattern := range p {
		_, err := path.Match(pattern, "")
		switch {
		case err != nil:
			return fmt.Errorf(`--exclude %q is not a valid pattern: put \ before a [ or \ that is part of a name`, pattern)
		case strings.Contains(pattern, "**"):
			return fmt.Errorf("--exclude %q: ** is not supported; a pattern without a slash, such as '*.tmp', matches at any depth", pattern)
		case path.Clean("/"+pattern) == "/" || slices.Contains(strings.Split(pattern, "/"), ".."):
			return fmt.Errorf("--exclude %q matches nothing: give a name, or a path within the folder", pattern)
		}
	}
	return nil
}

// Match reports whether a pattern matches a path, which has slashes and is relative to the top folder.
func (p Patterns) Match(relative string, isFolder bool) bool {
	return slices.ContainsFunc(p, func(pattern string) bool {
		pattern, onlyFolders := strings.CutSuffix(pattern, "/")
		subject := path.Base(relative)
		if strings.Contains(pattern, "/") {
			pattern, subject = path.Clean("/"+pattern), "/"+relative
		}
		matches, _ := path.Match(pattern, subject) // Patterns.Check has already rejected malformed patterns
		return matches && (isFolder || !onlyFolders)
	})
}
