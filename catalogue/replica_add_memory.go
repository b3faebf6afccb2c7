package catalogue

import (
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

// planMemory holds the arrays of one replicaPlan, which have an element for each file or metadata key of the command.
// They are much of what a bulk registration allocates, so registrations reuse them. They are cleared before each
// reuse, so no command can see what an earlier one has left.
type planMemory struct {
	named    []namedFile
	files    []plannedFile
	records  []did.DID
	replicas []did.Replica
	metadata []did.MetadataEntry
}

var planMemories = sync.Pool{New: func() any { return &planMemory{} }}

// maxPlannedKeys bounds the memory for metadata that a plan takes before it knows which files are new.
const maxPlannedKeys = 1 << 17

// newPlanMemory returns zeroed arrays for some files.
func newPlanMemory(files []*command.NewFile) *planMemory {
	keys := 0
	for _, f := range files {
		keys += command.Metadata(f.MetaRecord).Len()
	}

	m := planMemories.Get().(*planMemory)
	m.named, m.files = withLength(m.named, len(files)), withLength(m.files, len(files))
	m.records, m.replicas = withLength(m.records, len(files)), withLength(m.replicas, len(files))
	m.metadata = withLength(m.metadata, min(keys, maxPlannedKeys))
	return m
}

// roomForReplica returns an empty list with room for the first replica of the new file that an item registers.
func (m *planMemory) roomForReplica(item int) []did.Replica { return m.replicas[item : item : item+1] }

func withLength[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// release lets a later command use the arrays. The plan and its records must not be used afterwards. A plan that is
// not released is collected as garbage.
func (m *planMemory) release() {
	clear(m.named)
	clear(m.files)
	clear(m.records)
	clear(m.replicas)
	clear(m.metadata)
	planMemories.Put(m)
}
