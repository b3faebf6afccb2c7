package migration

import (
	"context"

	"github.com/dapple-catalogue/dapple/client"
)

// whyBorrowed explains in the migration report why a borrowed replica got a pin (an extra rule that keeps Rucio
// from deleting it). A replica is borrowed if its rules lock it but have no right to make it deletable. When its
// last rule ends, Dapple keeps it, but Rucio would mark it for deletion.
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
