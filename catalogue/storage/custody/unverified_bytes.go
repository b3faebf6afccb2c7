package custody

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// ClaimsOf returns the unprivileged account that registered a replica of the given size, and the bytes that the replica adds to
// that account's totals of unlocked and unverified data. The account is 0 if the replica adds to no such totals.
func ClaimsOf(r *did.Replica, bytes uint64) (account uint32, c rse.Claims) {
	if r.Registrant != 0 && len(r.Locks) == 0 {
		c.Unlocked = bytes
	}
	if IsUnread(r) {
		c.Unread = bytes
		if r.IsPresent() || r.State == command.StateBad {
			c.Stored = bytes
		}
	}
	return cmp.Or(r.Registrant, r.Claimant), c
}

// IsUnread reports whether a replica's file may not really exist, because an unprivileged account registered it and
// no mover has read it. Once the file's owner or a trusted account has confirmed that the replica exists, it counts
// as unread only while no rule locks it and no mover has verified it.
func IsUnread(r *did.Replica) bool {
	return r.Claimant != 0 || r.Registrant != 0 && len(r.Locks) == 0 && r.Verified == 0
}

// Count adds a replica's bytes to the RSE's totals of unlocked and unverified data (rse.Claims) if n is 1, and
// subtracts them if n is -1.
func Count(counters *rse.CounterChanges, r *did.Replica, bytes uint64, n int64) {
	if r.Claimant != 0 || r.Registrant != 0 {
		account, claims := ClaimsOf(r, bytes)
		counters.AddClaims(account, r.RSE, claims, n)
	}
}

// Track is called when a replica changes. It updates the totals of unlocked and unverified bytes (rse.Claims),
// and the index of replicas that no trusted account has confirmed. before is the zero value for a new replica,
// and after is the zero value for a deleted one.
func Track(tx kv.Writer, counters *rse.CounterChanges, file kv.Ref, bytes uint64, before, after *did.Replica) {
	Count(counters, before, bytes, -1)
	Count(counters, after, bytes, 1)
	switch {
	case before.Claimant == 0 && after.Claimant != 0:
		tx.Put(did.ClaimedKey(after.RSE, file), nil)
	case before.Claimant != 0 && after.Claimant == 0:
		tx.Delete(did.ClaimedKey(before.RSE, file))
	}
}
