package trashcmd

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// skippedEntries counts the entries that dapple trash empty --all may not destroy.
type skippedEntries struct {
	files, exitCode int
}

func (k *skippedEntries) add(w io.Writer, entries []client.TrashEntry, exitCode int, reason string) {
	k.files, k.exitCode = k.files+len(entries), exitCode
	fmt.Fprintf(w, "skipped %s: %s\n", describeEntries(entries), reason)
}

// dropProtected skips the entries at RSEs that allow no deletions, such as catalogued folders, and returns the others.
func (k *skippedEntries) dropProtected(ctx context.Context, api *client.Client, w io.Writer, entries []client.TrashEntry) ([]client.TrashEntry, error) {
	protected := map[string]bool{}
	for element, err := range api.ListRSEs(ctx, "") {
		if err != nil {
			return nil, err
		}
		protected[element.RSE] = !element.Deletable
	}
	for _, group := range groupByRSE(entries) {
		if protected[group[0].RSE] {
			k.add(w, group, cli.ExitConflict, "deletions are disabled there")
		}
	}
	return slices.DeleteFunc(entries, func(e client.TrashEntry) bool { return protected[e.RSE] }), nil
}

// asError returns nil if no entry was skipped.
func (k *skippedEntries) asError() error {
	if k.files == 0 {
		return nil
	}
	return cli.WithCode(k.exitCode, fmt.Errorf("the trash keeps %s that the command has skipped", formatFiles(k.files)))
}

// groupByRSE returns the entries of each RSE, in the order of the RSEs' names.
func groupByRSE(entries []client.TrashEntry) (groups [][]client.TrashEntry) {
	byRSE := map[string][]client.TrashEntry{}
	for _, e := range entries {
		byRSE[e.RSE] = append(byRSE[e.RSE], e)
	}
	for _, rse := range slices.Sorted(maps.Keys(byRSE)) {
		groups = append(groups, byRSE[rse])
	}
	return groups
}
