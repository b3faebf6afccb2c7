package catalogue

import (
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/catalogue/did"
)

// planMemory holds the arrays of one replicaPlan, which have an element for each file of the command. They are about
// two fifths of all that a bulk registration allocates, so registrations reuse them. They are cleared before each
// reuse, so no command can see what an earlier one has left.
type planMemory struct {
	named    []namedFile
	files    []plannedFile
	records  []did.DID
	replicas []did.Replica
}

var planMemories = sync.Pool{New: func() any { return &planMemory{} }}

// newPlanMemory returns zeroed arrays for a number of files.
func newPlanMemory(files int) *planMemory {
	m := planMemories.Get().(*planMemory)
	m.named, m.files = withLength(m.named, files), withLength(m.files, files)
	m.records, m.replicas = withLength(m.records, files), withLength(m.replicas, files)
	return m
}

func withLength[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// release lets a later command use the arrays. The plan and its records must not be used afterwards. A plan that is
// not released is collected as garbage.
func (m *planMemory) release() {
	clear(m.named)
	clear(m.files)
	clear(m.records)
	clear(m.replicas)
	planMemories.Put(m)
}
