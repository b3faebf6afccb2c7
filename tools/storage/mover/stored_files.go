package mover

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
)

// storedFile is an available replica, with its size, checksums and PFNs, and its version in the catalogue.
type storedFile struct {
	client.DeletionJob // reused for its fields that describe the replica; no job is leased
	version            uint64
}

func (f *storedFile) key() string { return contentKey(&f.DeletionJob) }

// contentKey identifies a replica with its content, so that an earlier finding does not apply to new content
// under the same name.
func contentKey(job *client.DeletionJob) string {
	return fmt.Sprint(job.RSE, " ", job.Scope, ":", job.Name, " ", sumsOf(job))
}

func (f *storedFile) name() client.DIDName { return client.DIDName{Scope: f.Scope, Name: f.Name} }

// newDeclaration returns a report that declares the replica damaged. It cuts the reason to the length that the
// catalogue accepts.
func (f *storedFile) newDeclaration(reason string) client.DamagedReplica {
	text := []rune(strings.Join(strings.Fields(reason), " "))
	return client.DamagedReplica{RSE: f.RSE, Scope: f.Scope, Name: f.Name, IfVersion: f.version, Reason: string(text[:min(len(text), longestReason)])}
}

// storedAt returns the replica of a listed file at an RSE, with the PFNs that the mover may use.
func storedAt(r *client.Replicas, rse string, usable func(rse string, pfns []string) []string) storedFile {
	job := describeStored(r, rse)
	job.PFNs = usable(rse, r.RSEs[rse])
	return storedFile{job, r.Versions[rse]}
}

// describeStored returns the name, size and checksums of a listed file's replica at an RSE.
func describeStored(r *client.Replicas, rse string) client.DeletionJob {
	return client.DeletionJob{Scope: r.Scope, Name: r.Name, RSE: rse, Bytes: r.Bytes, Adler32: r.Adler32, MD5: r.MD5, SHA256: r.SHA256}
}

// listStored returns the replicas of files at an RSE that are available, with the PFNs that the mover may use.
func (w *worker) listStored(ctx context.Context, rse string, names []client.DIDName) (files []storedFile, err error) {
	usable, err := w.cfg.UsablePFNs(ctx)
	if err != nil {
		return nil, err
	}
	query := client.ReplicaQuery{DIDs: names, RSEs: rse, Domain: "all", Versions: true, OnlyOwn: true}
	for r, err := range w.cfg.Client.ListReplicas(ctx, query) {
		if errors.Is(err, client.ErrNotFound) { // requested files have been deleted from the catalogue
			break
		}
		if err != nil {
			return nil, err
		}
		if len(r.RSEs[rse]) > 0 {
			files = append(files, storedAt(&r, rse, usable))
		}
	}
	if err := w.learnFences(ctx); err != nil {
		return nil, err
	}
	return files, nil
}

// listPage returns the next available replicas at an RSE after a cursor, and the cursor for the following page,
// which is "" at the end.
func (w *worker) listPage(ctx context.Context, rse, after string, size int) (files []storedFile, next string, err error) {
	var names []client.DIDName
	for next = after; len(names) == 0; {
		names, next, err = w.listPageNames(ctx, rse, next, size)
		if err != nil || next == "" {
			break
		}
	}
	if err != nil || len(names) == 0 {
		return nil, next, err
	}
	files, err = w.listStored(ctx, rse, names)
	return files, next, err
}

// listPageNames returns the names of the available files in one page of an RSE's replicas.
func (w *worker) listPageNames(ctx context.Context, rse, after string, size int) (names []client.DIDName, next string, err error) {
	list, err := w.cfg.Client.DumpReplicaPage(ctx, rse, after, size)
	if err != nil {
		return nil, "", err
	}
	defer list.Close()
	err = dump.EachLine("replicas at "+rse, list, func(number int, line []byte) error {
		if number > size {
			return errors.New("the node sends all replicas instead of a page: upgrade it")
		}
		r, err := dump.ParseReplica(string(line))
		if err == nil && r.State == stateAvailable {
			names = append(names, client.DIDName{Scope: r.Scope, Name: r.Name})
		}
		return err
	})
	return names, list.Next, err
}
