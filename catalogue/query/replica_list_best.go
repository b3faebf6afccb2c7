package query

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// doubtOf ranks the verdicts by how likely a download fails or gives other content.
func doubtOf(verdict did.Verdict) int8 {
	switch verdict {
	case "", did.Good:
		return 0
	case did.Unvouched:
		return 1
	case did.Changed:
		return 3
	default:
		return 2
	}
}

// SortBestFirst orders a file's PFNs for a client that tries the first one: readable RSEs before closed ones, good
// copies before doubtful ones, and disks before tapes. An archive that the client must unpack comes last, because its
// URL does not give the file. Equals keep their order. The PFNs must come from a query with Verdicts.
func SortBestFirst(pfns []ListedPFN) {
	slices.SortStableFunc(pfns, func(a, b ListedPFN) int {
		return cmp.Or(
			falseFirst(a.ClientExtract, b.ClientExtract),
			falseFirst(!a.RSE.AvailableRead, !b.RSE.AvailableRead),
			cmp.Compare(a.doubt, b.doubt),
			falseFirst(a.RSE.Type == rse.TypeTape, b.RSE.Type == rse.TypeTape),
		)
	})
	MarkRepeated(pfns)
}

// SortClosedLast moves the PFNs at RSEs that are closed for reading behind all others. Equals keep their order.
func SortClosedLast(pfns []ListedPFN) {
	isClosed := func(p ListedPFN) bool { return !p.RSE.AvailableRead }
	if !slices.ContainsFunc(pfns, isClosed) {
		return
	}

	slices.SortStableFunc(pfns, func(a, b ListedPFN) int { return falseFirst(isClosed(a), isClosed(b)) })
	MarkRepeated(pfns)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	default:
		return 1
	}
}

// PFNsOf returns the PFNs of a file whose record the caller has read, without those of archives. They are valid until
// the next call.
func (l *ReplicaList) PFNsOf(ref kv.Ref, file *did.DID) ([]ListedPFN, error) {
	if err := l.resetRow(ListedRef{ref: ref}); err != nil {
		return nil, err
	}
	if err := l.addReplicas(file, ref); err != nil {
		return nil, err
	}
	sortPFNs(l.row.PFNs)
	return l.row.PFNs, nil
}
