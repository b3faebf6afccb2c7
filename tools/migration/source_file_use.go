package migration

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/endpoint"
)

// fileUse describes whether the migration's source catalogue still needs the physical file behind a replica in the
// target Rucio. Both catalogues share the storage, so Rucio must not delete a file that the source needs.
type fileUse int

const (
	useNone   fileUse = iota // the migration's source catalogue has deleted the replica, or is about to
	useCache                 // the migration's source catalogue deletes the replica when it needs space
	useKept                  // the migration's source catalogue keeps the replica although no rule locks it
	useLocked                // a rule in the migration's source catalogue locks the replica
	// useOther means that the source catalogue uses the same physical file for another replica, or for other
	// content.
	useOther
)

// storedFile is a replica in the target Rucio of a migration. Its field use says whether the source catalogue,
// which shares the storage, still needs the physical file.
type storedFile struct {
	replicaID
	path  string
	bytes uint64
	use   fileUse
	// user explains, for messages, which other replica or content the source catalogue has in this physical file.
	// It is set only if use is useOther.
	user string
}

// findUses returns the target Rucio's replicas of the given files. For each, it determines whether the source
// catalogue, which shares the storage, still needs the physical file.
func (g *reaperGuard) findUses(ctx context.Context, files []client.DIDName) (all []*storedFile, err error) {
	for some := range byScope(files) {
		there, here, err := fromBoth(ctx, g.run, func(ctx context.Context, api *client.Client) (fileData, error) {
			return g.readFiles(ctx, api, some, false)
		})
		if err != nil {
			return nil, err
		}
		var batch []*storedFile
		for _, file := range some {
			for rse, is := range here.replicas[file.Name] {
				s := &storedFile{replicaID: replicaID{file, rse}, path: is.path, bytes: here.fixed[file.Name].size()}
				g.findOwnUse(s, there.replicas[file.Name], sameContent(there.fixed[file.Name], here.fixed[file.Name]))
				batch = append(batch, s)
			}
		}
		if err := g.findOtherUses(ctx, batch); err != nil {
			return nil, sourceError(err)
		}
		all = append(all, batch...)
	}
	return all, nil
}

// findOwnUse sets s.use, which says whether the migration's source catalogue needs the physical file of s. It
// considers only the source's file with the same name as s, whose replicas are given by RSE. same is true if that
// file has the same content in both catalogues.
func (g *reaperGuard) findOwnUse(s *storedFile, replicas map[string]replica, same bool) {
	at := g.rses[s.rse]
	own, found := replicas[s.rse]
	s.path = cmp.Or(s.path, own.path)
	if found && same {
		s.use = useOf(own)
	}
	for rse, one := range replicas {
		switch {
		case one.isDoomed() || rse == s.rse && same:
		case rse == s.rse && (at.Deterministic || one.path == "" || one.path == s.path):
			s.use, s.user = useOther, "the source has a file with other content there; Rucio's API cannot change size and checksums, so correct them in its database"
		case (s.path == "" || one.path == "") && at.overlaps(g.owners.storages[rse]), at.mayShareFile(s.path, g.owners.storages[rse], one.path):
			s.use, s.user = useOther, "the source has it as "+replicaID{s.file, rse}.String()
		}
	}
}

func useOf(r replica) fileUse {
	switch {
	case r.isDoomed():
		return useNone
	case r.last && !r.locked:
		return useKept
	case !r.detailed || hasEnded(r.tombstone) || !r.isStored() && !r.last:
		return useCache
	case r.locked && r.isStored():
		return useLocked
	}
	return useKept
}

const unknownUser = "the source may have it under another name, because its path cannot be looked up"

// findOtherUses asks the source catalogue whether it has files with other names at the PFNs of the target's
// replicas in batch, and marks such replicas as useOther, so that their physical files are not deleted.
func (g *reaperGuard) findOtherUses(ctx context.Context, batch []*storedFile) error {
	asked := map[string]map[string][]*storedFile{} // by the source's RSE and PFN
	for _, s := range batch {
		for _, rse := range g.overlapping[s.rse] {
			other := g.owners.storages[rse]
			if s.path == "" && s.use != useOther && (rse != s.rse || !other.Deterministic) {
				s.use, s.user = useOther, unknownUser
			}
			if asked[rse] == nil {
				asked[rse] = map[string][]*storedFile{}
			}
			for _, pfn := range g.rses[s.rse].pfnsAt(other, s.path) {
				asked[rse][pfn] = append(asked[rse][pfn], s)
			}
		}
	}
	for rse, byPFN := range asked {
		if err := g.askSource(ctx, rse, byPFN); err != nil {
			return err
		}
	}
	return nil
}

// pfnsAt returns the PFNs under which the RSE other reaches the file at path in s, if the two RSEs share storage.
func (s storage) pfnsAt(other storage, path string) (pfns []string) {
	s.anyPair(other, endpoint.Maybe, func(a, b folder) bool {
		if rest, found := b.relativePath(a.fullPath(path)); found && path != "" && !slices.Contains(pfns, other.pfn(rest)) {
			pfns = append(pfns, other.pfn(rest))
		}
		return false
	})
	return pfns
}

func (g *reaperGuard) askSource(ctx context.Context, rse string, byPFN map[string][]*storedFile) error {
	pfns := slices.Collect(maps.Keys(byPFN))
	found, unknown, err := filesAt(ctx, g.source, rse, pfns)
	if err != nil {
		return err
	}
	for _, pfn := range unknown {
		for _, s := range byPFN[pfn] {
			if rse != s.rse || !g.owners.storages[rse].Deterministic {
				s.use, s.user = useOther, unknownUser
			}
		}
	}
	for pfn, file := range found {
		for _, s := range byPFN[pfn] {
			// The source has a file with another name at this PFN. A file with the same name was already handled
			// by findOwnUse.
			if file != s.file {
				s.use, s.user = useOther, "the source has it as "+replicaID{file, rse}.String()
			}
		}
	}
	return nil
}
