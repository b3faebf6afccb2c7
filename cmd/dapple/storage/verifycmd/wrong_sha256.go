package verifycmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// copyCounts counts copies by their file. It is safe for concurrent use.
type copyCounts struct {
	mu     sync.Mutex
	byFile map[client.DIDName]int
}

func (c *copyCounts) add(file client.DIDName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byFile == nil {
		c.byFile = map[client.DIDName]int{}
	}
	c.byFile[file]++
}

// listAllDiffering returns the files with an MD5 and a SHA-256 of which every stored copy was read and differs from
// the catalogue. It leaves out their SHA-256.
func (r *run) listAllDiffering(ctx context.Context) (files []client.Replicas, err error) {
	for some := range slices.Chunk(slices.Collect(maps.Keys(r.differing.byFile)), namesAtOnce) {
		query := r.replicaQuery(some...)
		query.RSEs = ""
		for file, err := range r.api.ListReplicas(ctx, query) {
			if err != nil {
				return nil, err
			}
			maps.DeleteFunc(file.States, func(_, state string) bool { return state == "COPYING" || state == "BEING_DELETED" })
			maps.DeleteFunc(file.RSEs, func(rse string, _ []string) bool { return file.States[rse] == "" })
			if file.MD5 != "" && file.SHA256 != "" && len(file.States) == r.differing.byFile[client.DIDName{Scope: file.Scope, Name: file.Name}] {
				file.SHA256 = ""
				files = append(files, file)
			}
		}
	}
	return files, nil
}

// adviseOnSHA256 reads again the files of which every copy differs from the catalogue. If all copies of a file match
// its other checksums, it says how to drop the SHA-256. It returns the number of these copies.
func (r *run) adviseOnSHA256(ctx context.Context, s *cli.Streams) (explained int64, err error) {
	files, err := r.listAllDiffering(ctx)
	if err != nil {
		return 0, err
	}
	if len(files) == 0 {
		return 0, nil
	}
	reader, err := mover.New(r.reading)
	if err != nil {
		return 0, err
	}
	var matching copyCounts
	_, err = reader.Verify(ctx, mover.Verification{
		Files: func(yield func(client.Replicas, error) bool) {
			for _, file := range files {
				if !yield(file, nil) {
					return
				}
			}
		},
		Records: func(string) bool { return false },
		Found: func(file client.DIDName, _ string, result mover.Result, _ error) {
			if result == mover.Right {
				matching.add(file)
			}
		},
	})
	if err != nil {
		return 0, err
	}
	for _, file := range files {
		if matching.byFile[client.DIDName{Scope: file.Scope, Name: file.Name}] == len(file.States) {
			explained += int64(len(file.States))
			fmt.Fprintf(s.Err, "every copy matches the file's MD5, so its SHA-256 is probably wrong; an administrator can drop it: %s\n",
				shell.Command("dapple did meta %s --delete %s", file.Scope+":"+file.Name, client.SHA256Key))
		}
	}
	return explained, nil
}
