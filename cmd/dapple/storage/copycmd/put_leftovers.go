package copycmd

import (
	"context"
	"fmt"
	"path"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// namedLeftovers is the number of files that the warning about leftovers names.
const namedLeftovers = 3

// warnOfLeftovers warns, after a folder was written again, of the dataset's files below the prefix that no input has.
// Readers would take them for a part of the new output. It deletes none, because other uploads may share the prefix.
func (u *upload) warnOfLeftovers(ctx context.Context) {
	if !u.Replace || !u.hasFolder() {
		return
	}
	prefix := strings.TrimPrefix(path.Clean("/"+u.Prefix), "/")
	var count int64
	var named []string
	for f, err := range u.api.FindFiles(ctx, client.FileQuery{Scope: u.dataset.Scope, Dataset: u.dataset.Name, Prefix: prefix}) {
		if err != nil {
			u.report.printMessage(fmt.Sprintf("warning: %s may keep files that this upload lacks, because it cannot be listed: %v", didText(u.dataset), err))
			return
		}
		if f.Scope != u.dataset.Scope || !u.isLeftover(prefix, f.Name) {
			continue
		}
		if count++; count <= namedLeftovers {
			named = append(named, shell.Quote(f.Scope+":"+f.Name))
		}
	}
	if count > 0 {
		u.report.printMessage(fmt.Sprintf("warning: %s keeps %s that this upload lacks, such as %s: if they are outdated, remove them with "+
			"dapple did detach, and if no other dataset needs them, with dapple replica delete at every RSE; "+
			"otherwise, give each folder a prefix of its own", didText(u.dataset), formatFiles(count), strings.Join(named, ", ")))
	}
}

// isLeftover reports whether the inputs lack a file that would belong to them. A file that has the name of the prefix
// counts, because a folder has taken its place.
func (u *upload) isLeftover(prefix, name string) bool {
	below, inside := strings.CutPrefix(name, prefix+"/")
	if u.taken[name] || !inside && prefix != "" && name != prefix || u.isExcluded(below) {
		return false
	}
	for ; name != "." && name != "/"; name = path.Dir(name) {
		if u.unread[name] {
			return false
		}
	}
	return !u.unread["."]
}
