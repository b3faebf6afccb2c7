package migration

import (
	"context"

	"github.com/dapple-catalogue/dapple/client"
)

// A Dapple keeps a replica that its rules have only borrowed. Rucio gives it a tombstone when the last of them ends.
const whyBorrowed = "its rules only borrow it and expire, so a pin keeps it in Rucio"

// noteBorrowed notes the replicas of a file that the source keeps after their rules.
func (g *guard) noteBorrowed(file client.DIDName, replicas map[string]replica) {
	for rse, one := range replicas {
		if (one.isThere() || one.last) && !one.outlives.IsZero() {
			g.borrowed.put(spot{file, rse}, one.outlives)
		}
	}
}

// doubtBorrowed asks for pins on the borrowed replicas that outlive all their rules.
func (g *guard) doubtBorrowed(ctx context.Context) error {
	for at, outlives := range g.borrowed.snapshot() {
		end, err := g.sourceEnds.ofReplica(ctx, at)
		if err != nil {
			return sourceError(err)
		}
		if !outlasts(end, outlives) {
			g.alter(kindReplica, at.String(), whyBorrowed)
			g.doubted.add(at)
		}
	}
	return nil
}
