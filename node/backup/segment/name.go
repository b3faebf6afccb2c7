package segment

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/node/backup"
)

// Named holds the fields that are encoded in the name of a segment: the indexes of its first and last entry.
type Named struct {
	Name        string
	First, Last uint64
}

// Suffix is the file name extension of a segment, a file with a backed-up range of Raft log entries.
const Suffix = ".log"

var validName = regexp.MustCompile(`^dapple-([0-9a-f]{8})-([0-9]{12,20})-([0-9]{12,20})\` + Suffix + `$`)

// Name returns the file name of a segment: dapple-CLUSTER-FIRST-LAST.log.
func Name(h *Header) string {
	return fmt.Sprintf("dapple-%s-%012d-%012d%s", backup.ClusterPart(h.Cluster), h.First, h.Last, Suffix)
}

// Of returns the file names that belong to a cluster's backed-up Raft log segments, parsed and in log order. Files
// with other names are left out.
func Of(cluster string, names []string) (all []Named) {
	for _, name := range names {
		match := validName.FindStringSubmatch(name)
		if match == nil || match[1] != backup.ClusterPart(cluster) {
			continue
		}
		first, errFirst := strconv.ParseUint(match[2], 10, 64)
		last, errLast := strconv.ParseUint(match[3], 10, 64)
		if errFirst == nil && errLast == nil && first <= last {
			all = append(all, Named{name, first, last})
		}
	}
	slices.SortFunc(all, func(a, b Named) int { return cmp.Or(cmp.Compare(a.Last, b.Last), cmp.Compare(a.First, b.First)) })
	return all
}

// Chain returns the first and the last Raft log index of the newest gap-free sequence of backed-up log segments, or
// zeros if there are no segments. all must be in log order, as Of returns it.
func Chain(all []Named) (first, last uint64) {
	for _, s := range slices.Backward(all) {
		switch {
		case last == 0:
			first, last = s.First, s.Last
		case s.Last+1 < first:
			return first, last
		default:
			first = min(first, s.First)
		}
	}
	return first, last
}
