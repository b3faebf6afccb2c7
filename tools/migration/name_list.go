package migration

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"os"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// nameList holds the DID names of one scope in a temporary file, because a server may not keep a response open
// for hours. It uses 8 bytes of memory per DID.
type nameList struct {
	file   *os.File
	hashes []uint64
	seed   maphash.Seed
}

// listNames lists the DIDs of a scope. kind is "file" or "collection". The caller closes the list.
func listNames(ctx context.Context, api *client.Client, scope, kind string) (*nameList, error) {
	file, err := os.CreateTemp("", "dapple-migration-")
	if err != nil {
		return nil, err
	}
	l := &nameList{file: file, seed: maphash.MakeSeed()}
	if err := errors.Join(os.Remove(file.Name()), l.fetchNames(ctx, api, scope, kind)); err != nil {
		l.close()
		return nil, err
	}
	slices.Sort(l.hashes)
	return l, nil
}

func (l *nameList) fetchNames(ctx context.Context, api *client.Client, scope, kind string) error {
	w := bufio.NewWriter(l.file)
	lines := json.NewEncoder(w)
	for found, err := range api.SearchDIDs(ctx, client.DIDSearch{Scope: scope, Type: kind}) {
		if err == nil {
			err = lines.Encode(found.Name)
		}
		if err != nil {
			return err
		}
		l.hashes = append(l.hashes, maphash.String(l.seed, found.Name))
	}
	return w.Flush()
}

func (l *nameList) close() { l.file.Close() }

// has reports whether a name is in the list. It compares hashes of 64 bits.
func (l *nameList) has(name string) bool {
	_, found := slices.BinarySearch(l.hashes, maphash.String(l.seed, name))
	return found
}

// inBatches yields the names, size at a time.
func (l *nameList) inBatches(size int) iter.Seq2[[]string, error] {
	return func(yield func([]string, error) bool) {
		if _, err := l.file.Seek(0, io.SeekStart); err != nil {
			yield(nil, err)
			return
		}
		lines := json.NewDecoder(bufio.NewReader(l.file))
		for {
			names := make([]string, 0, size)
			for len(names) < size {
				var name string
				err := lines.Decode(&name)
				if errors.Is(err, io.EOF) {
					break
				}
				if err != nil {
					yield(nil, fmt.Errorf("temporary file: %w", err))
					return
				}
				names = append(names, name)
			}
			if len(names) == 0 || !yield(names, nil) {
				return
			}
		}
	}
}

// batchSize is the number of DIDs that are compared together. Rucio accepts no more in one request.
const batchSize = 1000

func didNames(scope string, names []string) []client.DIDName {
	dids := make([]client.DIDName, len(names))
	for i, name := range names {
		dids[i] = client.DIDName{Scope: scope, Name: name}
	}
	return dids
}

// byScope yields DIDs in batches of up to batchSize, each from one scope.
func byScope(dids []client.DIDName) iter.Seq[[]client.DIDName] {
	scopes := map[string][]client.DIDName{}
	for _, did := range dids {
		scopes[did.Scope] = append(scopes[did.Scope], did)
	}
	return func(yield func([]client.DIDName) bool) {
		for _, all := range scopes {
			for some := range slices.Chunk(all, batchSize) {
				if !yield(some) {
					return
				}
			}
		}
	}
}
