package custody

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// ClaimsOf returns the unprivileged account that registered a replica of the given size, and the bytes
// that the replica adds to that account's rse.Claims. The account is 0 if the replica counts towards no
// claims.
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

// IsUnread reports whether an ordinary account registered a replica that no mover has read, and that is
// unvouched or unlocked.
func IsUnread(r *did.Replica) bool {
	return r.Claimant != 0 || r.Registrant != 0 && len(r.Locks) == 0 && r.Verified == 0
}

// Count adds a replica to the claims at its RSE if n is 1, and takes it off if n is -1.
func Count(counters *rse.CounterChanges, r *did.Replica, bytes uint64, n int64) {
	if r.Claimant != 0 || r.Registrant != 0 {
		account, claims := ClaimsOf(r, bytes)
		counters.AddClaims(account, r.RSE, claims, n)
	}
}

// Track updates the claims and the index of claimed replicas for a replica that a command has changed. The zero value
// stands for a replica that is new or gone.
func Track(tx kv.Writer, counters *rse.CounterChanges, file kv.Ref, bytes uint64, was, is *did.Replica) {
	Count(counters, was, bytes, -1)
	Count(counters, is, bytes, 1)
	switch {
	case was.Claimant == 0 && is.Claimant != 0:
		tx.Put(did.ClaimedKey(is.RSE, file), nil)
	case was.Claimant != 0 && is.Claimant == 0:
		tx.Delete(did.ClaimedKey(was.RSE, file))
	}
}
