package migration

import (
	"context"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// use describes the source's use of the stored file of a replica that Rucio has.
type use int

const (
	useNone   use = iota // it has deleted the replica, or is about to
	useCache             // it deletes the replica when it needs space
	useKept              // it keeps the replica without a rule
	useLocked            // a rule locks the replica
	useOther             // another replica, or a file with other content, is stored there
)

// stored is a replica of Rucio with the source's use of its file.
type stored struct {
	spot
	path  string
	bytes uint64
	use   use
	// user says who uses the file, with useOther.
	user string
}

// examine returns Rucio's replicas of some files, with what the source does with the stored files.
func (g *guard) examine(ctx context.Context, files []client.DIDName) (all []*stored, err error) {
	for some := range byScope(files) {
		there, here, err := fromBoth(ctx, g.run, func(ctx context.Context, api *client.Client) (filesOf, error) {
			return g.readFiles(ctx, api, some, false)
		})
		if err != nil {
			return nil, err
		}
		var batch []*stored
		for _, file := range some {
			for rse, is := range here.replicas[file.Name] {
				s := &stored{spot: spot{file, rse}, path: is.path, bytes: here.fixed[file.Name].size()}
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

// findOwnUse looks at the source's replicas of the file with the same name.
func (g *guard) findOwnUse(s *stored, replicas map[string]replica, same bool) {
	at := g.rses[s.rse]
	own, found := replicas[s.rse]
	if s.path == "" {
		s.path = own.path
	}
	if found && same {
		s.use = useOf(own)
	}
	for rse, one := range replicas {
		switch {
		case one.mustGo() || rse == s.rse && same:
		case rse == s.rse && (at.Deterministic || one.path == "" || one.path == s.path):
			s.use, s.user = useOther, "the source has a file with other content there; Rucio's API cannot change size and checksums, so correct them in its database"
		case (s.path == "" || one.path == "") && at.overlaps(g.owners.storages[rse]), at.sameFile(s.path, g.owners.storages[rse], one.path):
			s.use, s.user = useOther, "the source has it as "+spot{s.file, rse}.String()
		}
	}
}

func useOf(r replica) use {
	switch {
	case r.mustGo():
		return useNone
	case r.last && !r.locked:
		return useKept
	case !r.detailed || hasEnded(r.tombstone) || !r.isThere() && !r.last:
		return useCache
	case r.locked && r.isThere():
		return useLocked
	}
	return useKept
}

const unknownUser = "the source may have it under another name, because its path cannot be looked up"

// findOtherUses asks the source which files with other names it has at the PFNs of replicas.
func (g *guard) findOtherUses(ctx context.Context, batch []*stored) error {
	asked := map[string]map[string][]*stored{} // by the source's RSE and PFN
	for _, s := range batch {
		for _, rse := range g.overlapping[s.rse] {
			other := g.owners.storages[rse]
			if s.path == "" && s.use != useOther && (rse != s.rse || !other.Deterministic) {
				s.use, s.user = useOther, unknownUser
			}
			if asked[rse] == nil {
				asked[rse] = map[string][]*stored{}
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
		if rest, found := b.within(a.whole(path)); found && path != "" && !slices.Contains(pfns, other.pfn(rest)) {
			pfns = append(pfns, other.pfn(rest))
		}
		return false
	})
	return pfns
}

func (g *guard) askSource(ctx context.Context, rse string, byPFN map[string][]*stored) error {
	pfns := make([]string, 0, len(byPFN))
	for pfn := range byPFN {
		pfns = append(pfns, pfn)
	}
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
			if file != s.file { // findOwnUse has seen that one
				s.use, s.user = useOther, "the source has it as "+spot{file, rse}.String()
			}
		}
	}
	return nil
}
