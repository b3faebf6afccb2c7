package migration

import (
	"context"

	"github.com/dapple-catalogue/dapple/client"
)

// whyBorrowed is the text with which the migration report explains a pin: an extra rule that keeps Rucio from
// deleting a replica. It applies to a borrowed replica, whose rules have no right to make it deletable. Dapple
// keeps such a replica after its last rule ends, but Rucio would mark it for deletion.
const whyBorrowed = "its rules only borrow it and expire, so a pin keeps it in Rucio"

// noteBorrowed records a file's borrowed replicas: those that the migration's source, a Dapple server, keeps even
// after their rules have ended.
func (g *reaperGuard) noteBorrowed(file client.DIDName, replicas map[string]replica) {
	for rse, one := range replicas {
		if (one.isStored() || one.last) && !one.outlives.IsZero() {
			g.borrowed.put(replicaID{file, rse}, one.outlives)
		}
	}
}

// requestPinsForBorrowed requests a pin (a protective rule in Rucio) for each replica that the migration's source,
// a Dapple server, keeps beyond the end of all its rules.
func (g *reaperGuard) requestPinsForBorrowed(ctx context.Context) error {
	for at, outlives := range g.borrowed.snapshot() {
		end, err := g.sourceEnds.lockEndOfReplica(ctx, at)
		if err != nil {
			return sourceError(err)
		}
		if !lastsAsLongAs(end, outlives) {
			g.noteInexact(kindReplica, at.String(), whyBorrowed)
			g.pinRequests.add(at)
		}
	}
	return nil
}
