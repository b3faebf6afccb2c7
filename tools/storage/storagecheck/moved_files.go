package storagecheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// A file that a person has moved within its RSE is both lost and dark. If it has no other copy, its quarantine
// would destroy it.

// ExceptMoved returns tree.Exists, except that the function fails for files that may have been moved: a lost file
// without a good copy elsewhere, and each dark file of the same size. DeclareLost and QuarantineDark then refuse
// them, so that the next check finds them again. lost and dark are the lists that Run has written.
func ExceptMoved(ctx context.Context, c *client.Client, rse string, lost, dark io.Reader, tree *storage.Tree) (storage.Exists, error) {
	onlyCopies, err := findOnlyCopies(ctx, c, rse, lost)
	if err != nil || len(onlyCopies) == 0 {
		return tree.Exists, err
	}
	refusals := map[string]error{}
	err = inBatches(dark, func(lines []string) error {
		for _, line := range lines {
			path := pathOfLine(line)
			size, err := askSize(ctx, tree, path)
			switch origins := onlyCopies[size]; {
			case errors.Is(err, storage.ErrMissing), errors.Is(err, fs.ErrNotExist): // QuarantineDark refuses it
			case err != nil:
				refusals[path] = fmt.Errorf("it may be the only copy of a lost file, and its size is unknown: %w", err)
			case len(origins) > 0:
				refusals[path] = fmt.Errorf("it has the size of the lost file %q, which has no other copy: move it back, or remove it", origins[0])
				for i := 0; i < len(origins) && refusals[origins[i]] == nil; i++ {
					refusals[origins[i]] = fmt.Errorf("it has no other copy, and may have been moved to %q", path)
				}
			}
		}
		return ctx.Err()
	})
	return func(ctx context.Context, path string) (bool, error) {
		there, err := tree.Exists(ctx, path)
		if refusal := refusals[path]; refusal != nil {
			return there, refusal
		}
		return there, err
	}, err
}

func askSize(ctx context.Context, tree *storage.Tree, path string) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return tree.Size(ctx, path)
}

// findOnlyCopies returns, by size, the paths of the lost files that have no good copy at another RSE.
func findOnlyCopies(ctx context.Context, c *client.Client, rse string, lost io.Reader) (map[int64][]string, error) {
	found := map[int64][]string{}
	return found, inBatches(lost, func(lines []string) error {
		query, paths := client.ReplicaQuery{AllStates: true, IgnoreAvailability: true, Verdicts: true, OnlyOwn: true}, map[client.DIDName]string{}
		for _, line := range lines {
			file, path := parseLost(line)
			query.DIDs, paths[file] = append(query.DIDs, file), path
		}
		for file, err := range c.ListReplicas(ctx, query) {
			if err != nil {
				return err
			}
			if !hasGoodCopyBesides(&file, rse) {
				found[int64(file.Bytes)] = append(found[int64(file.Bytes)], paths[client.DIDName{Scope: file.Scope, Name: file.Name}])
			}
		}
		return nil
	})
}

func hasGoodCopyBesides(file *client.Replicas, rse string) bool {
	for at, verdict := range file.Verdicts {
		if at != rse && verdict == client.VerdictGood {
			return true
		}
	}
	return false
}

// parseLost returns the file and the path in a line of the list of lost files.
func parseLost(line string) (file client.DIDName, path string) {
	scope, rest, _ := strings.Cut(line, "\t")
	name, path, _ := strings.Cut(rest, "\t")
	return client.DIDName{Scope: scope, Name: name}, strings.TrimPrefix(path, "/")
}
