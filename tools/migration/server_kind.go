package migration

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// targetInfo describes the kind of server that the target is.
type targetInfo struct {
	// rucio is set for a Rucio, which lacks some requests of a Dapple.
	rucio bool
	// historyKeys are the built-in metadata keys, such as a DID's timestamps and access count, that the migration
	// can copy because the target server lets a client set them.
	historyKeys []string
	// zeroPriority says how the target server reads a protocol priority of 0. Depending on the server and its
	// version, 0 may mean the first choice, or that the operation is disabled.
	zeroPriority zeroPriority
}

func readSystem(ctx context.Context, target *client.Client) (targetInfo, error) {
	_, err := target.ClusterStatus(ctx)
	if errors.Is(err, client.ErrNotFound) {
		zero, err := readZeroPriority(ctx, target)
		return targetInfo{rucio: true, historyKeys: []string{keyClosed, keyAccessed, keyAccesses}, zeroPriority: zero}, err
	}
	if err != nil {
		return targetInfo{}, err
	}

	return targetInfo{historyKeys: []string{keyCreated, keyUpdated, keyClosed, keyAccessed, keyAccesses}}, requireLevel(ctx, target)
}

// requireLevel returns ErrConfig for a Dapple cluster that is too old for a migration.
func requireLevel(ctx context.Context, cluster *client.Client) error {
	err := apicheck.RequireLevel(ctx, cluster)
	if errors.Is(err, client.ErrNeedsUpgrade) {
		return fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return err
}

// sourceInfo says whether the migration reads from Rucio rather than Dapple and, if so, whether it reads Rucio's
// database rather than its API.
type sourceInfo struct{ rucio, database bool }

func (o sourceInfo) isRucioAPI() bool { return o.rucio && !o.database }

func (r *run) readOrigin(ctx context.Context) error {
	if r.origin.rucio = r.zeroPriority != zeroAsInDapple; !r.origin.rucio {
		if err := requireLevel(ctx, r.source); err != nil {
			return err
		}
		return r.source.RefuseConfined(ctx, "a migration")
	}
	if !r.system.rucio {
		r.report.Hints = []string{hintUnknownDIDs}
	}
	var ping struct{ Database bool } // only package ruciodb sets it
	err := r.source.Call(ctx, http.MethodGet, []string{"ping"}, nil, &ping)
	if r.origin.database = ping.Database; !r.origin.database {
		for _, what := range []string{
			"tombstones of replicas: movers never delete Rucio's cache, unless unlocked replicas are made a cache",
			"suspended accounts that own nothing, and the attributes and identities of all suspended accounts",
			"the default accounts of identities", "the ends of temporary unavailabilities", "quarantined files",
			"deleted RSEs and what belongs to them",
		} {
			r.noteUnreadable(what + " (Rucio's API does not tell them, its database does)")
		}
		r.noteUnreadable("the content of archives, which is not copied")
	}
	return err
}

// isMigratingBack reports whether the run copies from a Dapple into a Rucio.
func (r *run) isMigratingBack() bool { return r.system.rucio && !r.origin.rucio }

// rucioBatchSize is the number of files registered per request to Rucio. In larger requests, each file takes longer.
const rucioBatchSize = 250

// addToRucio registers replicas in a Rucio, and calls refuse for each that it refuses.
func (r *fileCopier) addToRucio(ctx context.Context, rse string, files []client.NewFile, refuse func(client.NewFile, error)) error {
	for some := range slices.Chunk(files, rucioBatchSize) {
		err := sendBisecting(some, func(part []client.NewFile) error {
			body := map[string]any{"rse": rse, "files": part, "ignore_availability": true}
			return r.target.Call(ctx, http.MethodPost, []string{"replicas"}, body, nil)
		}, refuse)
		if err != nil {
			return err
		}
	}
	return nil
}

// existingByMetadata returns those of the DIDs that exist at the server api, except for files that are marked as
// lost. It finds them by requesting their metadata, which both Dapple and Rucio support.
func (r *run) existingByMetadata(ctx context.Context, api *client.Client, dids []client.DIDName) (didSet, error) {
	known := didSet{}
	for some := range byScope(dids) {
		found, err := r.readMetadata(ctx, api, some, false)
		if err != nil {
			return nil, err
		}
		for _, did := range some {
			if one := found.fixed[did.Name]; one != nil && !isLost(one) {
				known[did] = true
			}
		}
	}
	return known, nil
}

const whyChildren = "it keeps DIDs that it lacks at the source, so its length and size differ"

// detachableChildren returns the children that the migration may detach from parent at the target. gone lists the
// children that parent has at the target but not at the source. A Dapple target may detach all of them. A Rucio
// target keeps those that the source has lost, and those that may never have been migrated to the source, such as
// files inside ZIP archives.
func (r *collectionCopier) detachableChildren(ctx context.Context, parent client.DIDName, gone []client.DIDName) (may []client.DIDName, err error) {
	if !r.system.rucio {
		return gone, nil
	}
	for some := range byScope(gone) {
		there, err := r.readMetadata(ctx, r.source, some, false)
		if err != nil {
			return nil, sourceError(err)
		}
		here, err := r.readMetadata(ctx, r.target, some, false)
		if err != nil {
			return nil, targetError(err)
		}
		deleted := slices.DeleteFunc(slices.Clone(some), func(did client.DIDName) bool {
			to := here.fixed[did.Name]
			return there.fixed[did.Name] != nil || !r.coversScope(did.Scope) || to.text("did_type") != typeFile || to.isTrue("constituent")
		})
		var files fileData
		if len(deleted) > 0 {
			if files, err = r.readFiles(ctx, r.target, deleted, false); err != nil {
				return nil, targetError(err)
			}
		}
		for _, did := range some {
			switch from := there.fixed[did.Name]; {
			case from != nil && !isLost(from) || r.wasCopied(files.replicas[did.Name]):
				may = append(may, did)
			// The child stays attached in Rucio, so note that difference in the report. A collection that is gone
			// at the source needs no such note, because it is queued for removal separately.
			case from != nil || !r.coversScope(did.Scope) || here.fixed[did.Name].text("did_type") == typeFile:
				r.noteInexact(kindAttachment, nameOf(did)+" in "+nameOf(parent), "only Rucio has it, and it stays: the DID is lost, or may never have been copied")
			}
		}
	}
	if len(may) < len(gone) {
		r.noteInexactOnce(kindCollection, nameOf(parent), whyChildren)
	}
	return may, nil
}

// wasCopied reports whether an earlier migration from Rucio to Dapple would have copied a file with these
// replicas. That requires a replica whose data is stored at a known, non-volatile RSE.
func (r *collectionCopier) wasCopied(replicas map[string]replica) bool {
	for rse, one := range replicas {
		if at, known := r.owners.storages[rse]; known && one.isStored() && !at.Volatile {
			return true
		}
	}
	return false
}

// deleteReplicas deletes replicas that the source lacks from the target. The source may have deleted their stored
// files, so a Dapple must not offer to restore them.
func (r *run) deleteReplicas(ctx context.Context, rse string, files []client.DIDName) error {
	if r.system.rucio {
		return r.target.DeleteReplicas(ctx, rse, files)
	}

	gone := make([]client.Versioned, len(files))
	for i, file := range files {
		gone[i] = client.Versioned{Scope: file.Scope, Name: file.Name}
	}
	return r.target.DeleteGoneReplicas(ctx, rse, gone)
}

// dropReplica deletes a replica from the catalogue. By default, no account may do that in a Rucio: the
// replica gets a tombstone there, and Rucio's reaper deletes it.
func (r *fileCopier) dropReplica(ctx context.Context, file client.DIDName, rse string) error {
	err := r.deleteReplicas(ctx, rse, []client.DIDName{file})
	if !r.system.rucio || !errors.Is(err, client.ErrDenied) {
		return err
	}
	return r.setTombstone(ctx, replicaID{file, rse})
}
