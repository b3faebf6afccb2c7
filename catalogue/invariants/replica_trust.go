package invariants

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// checkCustody checks that several fields of a replica are consistent with each other: who registered it, whether
// it is confirmed or verified, and which tombstone (deletion mark) it gets back when it is unlocked.
func (c *invariants) checkCustody(ref kv.Ref, d *did.DID, r *did.Replica) {
	require(!r.Original || r.Borrowed, "the replica at RSE %d is an original that no rule has borrowed", r.RSE)
	require(!r.Exposed || len(r.Locks) > 0, "the replica at RSE %d is exposed without a lock", r.RSE)
	require(!r.Substitute || len(r.Locks) == 0 || r.Borrowed && r.Returns == 0, "a rule has taken over the substitute at RSE %d", r.RSE)
	if r.Claimant == 0 && r.Registrant == 0 && r.Verified == 0 && !r.Adopted && !r.Offered && !r.Borrowed {
		return
	}
	require(mustGet(kv.Reached(c.v, kv.Level10)), "the replica at RSE %d has fields of a later feature level", r.RSE)
	require(r.Verified == 0 || r.IsSource(), "the replica at RSE %d is verified, and is %s or claimed", r.RSE, r.State)
	require(c.now == 0 || r.Verified <= c.now, "the replica at RSE %d was verified after the log time %d", r.RSE, c.now)
	require(!r.Adopted || r.Claimant == 0, "the replica at RSE %d is both adopted and claimed", r.RSE)
	require(!r.Offered || r.Claimant != 0 && !r.IsPresent(), "the replica at RSE %d is offered, and is %s or vouched for", r.RSE, r.State)
	require(len(r.Locks) > 0 || !r.Offered && !r.Borrowed, "the replica at RSE %d is offered or borrowed without a lock", r.RSE)
	if r.Claimant != 0 {
		mustGet(kv.AccountName(c.v, r.Claimant))
		c.requireValue(did.ClaimedKey(r.RSE, ref), nil, "the index of claimed replicas")
	}
	c.sumClaims(d, r)
}

// checkLasting checks the mark of a file that outlives its rules. Earlier releases cannot read a record that has it.
func (c *invariants) checkLasting(d *did.DID) {
	if !d.Lasting {
		return
	}
	require(mustGet(kv.Reached(c.v, kv.Level19)), "the file is lasting below feature level 19")
	require(d.Type == command.TypeFile, "a %s is lasting", d.Type)
}

// sumClaims adds a replica to the bytes that unprivileged accounts have registered, which are later compared with the
// stored totals (rse.Claims).
func (c *invariants) sumClaims(d *did.DID, r *did.Replica) {
	account, claims := custody.ClaimsOf(r, d.Bytes)
	if claims == (rse.Claims{}) {
		return
	}
	mustGet(kv.AccountName(c.v, account))
	if c.claims == nil {
		c.claims = map[[2]uint32]rse.Claims{}
	}
	for _, at := range [...][2]uint32{{0, r.RSE}, {account, r.RSE}} {
		sum := c.claims[at]
		c.claims[at] = rse.Claims{Unlocked: sum.Unlocked + claims.Unlocked, Unread: sum.Unread + claims.Unread, Stored: sum.Stored + claims.Stored}
	}
}

// checkClaimed checks an entry in the index of unconfirmed replicas that untrusted accounts have registered. The
// replica must exist, and must still name such an account as its Claimant.
func (c *invariants) checkClaimed(key, value []byte) {
	at, rest := mustGet2(kv.ParseID(key))
	d := mustGet(did.MustLoad(c.v, mustGet(kv.ParseRef(rest))))
	i, found := d.Replica(at)
	require(found && d.Replicas[i].Claimant != 0, "the replica is gone, or is vouched for")
	requireCanonical(value, nil)
}

// checkAccountClaims checks a stored record of the unlocked and unverified bytes that an account has registered at
// an RSE. Its totals must equal those that the invariant check has summed up from the replicas.
func (c *invariants) checkAccountClaims(key, value []byte) {
	stored := mustGet(rse.ParseClaims(append([]byte{kv.TableClaims}, key...), value))
	at := [2]uint32{stored.Account, stored.RSE}
	recounted := c.claims[at]
	delete(c.claims, at)
	if stored.Account == 0 {
		recounted.Reported = stored.Reported
	}
	require(stored.Claims == recounted, "claims %+v, recounted %+v", stored.Claims, recounted)
}

func (c *invariants) reportMissingClaims() {
	byAccount := func(a, b [2]uint32) int { return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) }
	for _, at := range slices.SortedFunc(maps.Keys(c.claims), byAccount) {
		if len(c.found) < maxViolations {
			c.found = append(c.found, fmt.Errorf("account %d has no record of its claims at RSE %d", at[0], at[1]))
		}
	}
}
