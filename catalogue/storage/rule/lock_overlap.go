package rule

import (
	"cmp"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Neighbour identifies a rule and an RSE, by number, in the result of Neighbours. The rule has locks at the RSE
// on some of the files that Neighbours examined.
type Neighbour struct {
	Rule uint64
	RSE  uint32
}

// maxNeighbours is the maximum number of pairs of rule and RSE that Neighbours keeps in memory while it counts the
// locks that all rules hold on one rule's files.
const maxNeighbours = 100_000

// Neighbours finds all locks on the files below a rule, including the rule's own. It returns the pairs of rule
// and RSE in ascending order, and the number of locked files for each pair.
func Neighbours(v kv.View, r *Rule) (all []Neighbour, files map[Neighbour]uint64, err error) {
	files = map[Neighbour]uint64{}
	few := func() bool { return len(files) <= maxNeighbours }
	err = visitFiles(v, r, few, func(_ kv.Ref, d *did.DID) bool {
		for i := range d.Replicas {
			for _, number := range d.Replicas[i].Locks {
				files[Neighbour{number, d.Replicas[i].RSE}]++
			}
		}
		return true
	})
	if err == nil && !few() {
		err = command.Errorf(command.CodeTooManyItems, "rule %s shares its files with too many others to list them: the limit is %d pairs of rule and RSE",
			r.IDString(), maxNeighbours)
	}
	all = slices.SortedFunc(maps.Keys(files), func(a, b Neighbour) int { return cmp.Or(cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.RSE, b.RSE)) })
	return all, files, err
}
