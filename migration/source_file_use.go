package migration

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// fileUse describes how the source uses the stored file of a replica that Rucio has.
type fileUse int

const (
	useNone   fileUse = iota // the source has deleted the replica, or is about to
	useCache                 // the source deletes the replica when it needs space
	useKept                  // the source keeps the replica without a rule
	useLocked                // a rule locks the replica
	useOther                 // another replica, or a file with other content, is stored there
)

// storedFile is a replica in Rucio, with the source's use of its stored file.
type storedFile struct {
	replicaID
	path  string
	bytes uint64
	use   fileUse
	// user describes the other use, if use is useOther.
	user string
}

// findUses returns Rucio's replicas of some files, each with the source's use of its stored file.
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

// findOwnUse sets s.use from the source's replicas of the file with the same name. same is true if that file
// has the same content.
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
		case (s.path == "" || one.path == "") && at.overlaps(g.owners.storages[rse]), at.sameFile(s.path, g.owners.storages[rse], one.path):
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

// findOtherUses asks the source which files with other names it has at the PFNs of replicas.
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

// pfnsAt returns the PFNs that the stored file at a path has at another RSE.
func (s storage) pfnsAt(other storage, path string) (pfns []string) {
	s.anyPair(other, func(a, b folder) bool {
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
			if file != s.file { // findOwnUse has already handled the file with the same name
				s.use, s.user = useOther, "the source has it as "+replicaID{file, rse}.String()
			}
		}
	}
	return nil
}
