package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseindex"
)

// rseIndexCheck returns a check for one table of the index that lists files by RSE: each entry must name an
// existing replica. The index is built gradually, so the check skips files that the build has not reached yet.
func (c *invariants) rseIndexCheck(table byte) func(key, value []byte) {
	return func(key, value []byte) {
		entries := mustGet(rseindex.Entries(append([]byte{table}, key...), value))
		require(len(entries) > 0, "the run is empty")
		for _, entry := range entries {
			id, rest := mustGet2(kv.ParseID([]byte(entry)))
			ref := mustGet(kv.ParseRef(rest))
			if mustGet(kv.IndexCovers(c.v, did.Key(ref))) {
				_, there := mustGet(did.MustLoad(c.v, ref)).Replica(id)
				require(there, "file %d:%s is not there", ref.Scope, ref.Name)
			}
		}
	}
}
