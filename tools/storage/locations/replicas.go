package locations

import (
	"context"
	"errors"
	"iter"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// SumsOf returns the size and the checksums that the catalogue has for a file.
func SumsOf(f *client.Replicas) filetree.Sums {
	return filetree.Sums{Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5, SHA256: f.SHA256}
}

// Replica holds the fields of a replica that decide whether it is safe from deletion.
type Replica struct {
	RSE, State string
	// Tombstone is the time from which the replica may be deleted, or "" for never. If Borrowed is set, removing the
	// replica's last rule restores the tombstone that it had before it was locked. Returns is that earlier tombstone,
	// or "" for none.
	Tombstone, Returns     string
	Locked, Borrowed, Good bool
	// Copied is set if a transfer or an upload has added the replica to a file that already existed.
	Copied bool
}

// Stays reports whether the replica is safe from deletion without a new rule: it has no tombstone, and gets none
// when its current rules are removed.
func (r Replica) Stays() bool {
	return r.State != "" && r.Tombstone == "" && (!r.Locked || r.Borrowed && r.Returns == "")
}

// Replicas returns the replicas of files, by file and RSE.
func Replicas(ctx context.Context, api *client.Client, files []client.DIDName) (map[client.DIDName]map[string]Replica, error) {
	type line struct {
		Scope, Name string
		Replicas    []Replica
	}
	all := map[client.DIDName]map[string]Replica{}
	for file, err := range client.Lines[line](ctx, api, []string{"replicas", "exists"}, nil, map[string]any{"dids": files, "details": true}) {
		if err != nil {
			return nil, err
		}
		byRSE := map[string]Replica{}
		for _, r := range file.Replicas {
			byRSE[r.RSE] = r
		}
		all[client.DIDName{Scope: file.Scope, Name: file.Name}] = byRSE
	}
	return all, nil
}

// EachReplica calls visit for each replica at an RSE, until it fails. It reads pages of pageSize replicas.
func EachReplica(ctx context.Context, api *client.Client, rse string, pageSize int, visit func(dump.Replica) error) error {
	for after := ""; ; {
		page, err := api.DumpReplicaPage(ctx, rse, after, pageSize)
		if err != nil {
			return err
		}
		err = dump.EachLine("replicas at "+rse, page, func(_ int, line []byte) error {
			replica, err := dump.ParseReplica(string(line))
			if err != nil {
				return err
			}
			return visit(replica)
		})
		if err = errors.Join(err, page.Close()); err != nil || page.Next == "" {
			return err
		}
		after = page.Next
	}
}

// ListWithKeepers lists replicas together with the rules that keep them. Keepers is set in every file: a response
// without them ends the list with an error, because it must not pass for a file that no rule keeps.
func ListWithKeepers(ctx context.Context, api *client.Client, query client.ReplicaQuery) iter.Seq2[client.Replicas, error] {
	query.Keepers = true
	return func(yield func(client.Replicas, error) bool) {
		for file, err := range api.ListReplicas(ctx, query) {
			if err == nil && file.Keepers == nil {
				yield(client.Replicas{}, errors.New("the node does not say which rules keep a copy"))
				return
			}
			if !yield(file, err) {
				return
			}
		}
	}
}
