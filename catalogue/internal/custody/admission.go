package custody

import (
	"cmp"
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// LargestFile is the maximum size of a file that an account registers at an RSE where it is not trusted: 100 TB.
	LargestFile = 100_000_000_000_000
	// mostWithoutQuota is how many bytes such an account may claim at an RSE where it has no quota: 1 PB. It keeps
	// claims from filling the counters of the RSE.
	mostWithoutQuota = 10 * LargestFile
)

// CheckFile refuses a new replica that is too large for an account that is not trusted.
func (w *Witness) CheckFile(f *command.NewFile, bytes uint64) error {
	if w.Trusted {
		return nil
	}
	if bytes > LargestFile {
		return command.Errorf(command.CodeInvalidValue, "File %s:%s: %d bytes are too many: only an account with the permission vouch_for_replicas "+
			"may register a file of more than 100 TB", f.Scope, f.Name, bytes)
	}
	return nil
}

// CheckTombstone refuses a new replica with a tombstone if the account may not set tombstones.
func (w *Witness) CheckTombstone(f *command.NewFile) error {
	if f.Tombstone == 0 {
		return nil
	}
	if may, err := account.May(w.v, w.name, account.ActionSetTombstones, nil); err != nil || may {
		return err
	}
	if asks, err := kv.Reached(w.v, kv.Level10); err != nil || !asks {
		return err
	}
	return command.Errorf(command.CodeAccessDenied, "Account %s can not set tombstones: register %s:%s without one. ", w.name, f.Scope, f.Name)
}

// Allowance returns how much more an account may register: replicas that it has registered, and that no rule locks,
// count as if its rules locked them.
func Allowance(v kv.View, holder uint32) (*limit.Allowance, error) {
	var usage limit.UsageChanges
	for c, err := range rse.ClaimsOfAccount(v, holder) {
		if err != nil {
			return nil, err
		}
		usage.Add(holder, c.RSE, 0, int64(min(c.Unlocked, math.MaxInt64)))
	}
	return usage.Allowance(v, holder)
}

// ExplainRefusal adds the bytes to a refused registration that count against the account's quota, but that its usage
// does not show.
func ExplainRefusal(v kv.View, name string, element *rse.RSE, refusal error) error {
	holder, found, err := account.Find(v, name)
	if err != nil || !found {
		return cmp.Or(err, refusal)
	}
	held, err := rse.GetClaims(v, holder.ID, element.ID)
	if err != nil || held.Unlocked == 0 {
		return cmp.Or(err, refusal)
	}
	return command.Errorf(command.CodeAccessDenied, "%s%d bytes that it has registered there, and that no rule locks, count against its account limit. ",
		refusal.Error(), held.Unlocked)
}

// CheckRoom refuses new replicas of so many bytes at an RSE that is open to the account, if they exceed its quota there
// or the space of the RSE.
func (w *Witness) CheckRoom(element *rse.RSE, bytes uint64) error {
	if w.Trusted || bytes == 0 {
		return nil
	}
	allowance, err := Allowance(w.v, w.ID)
	if err != nil {
		return err
	}
	if fits, err := allowance.HasSpace(element, bytes); err != nil {
		return err
	} else if !fits {
		return command.Errorf(command.CodeRSEOverQuota, "%s has no space for %d more bytes: its limit %s is reached", element.Name, bytes, rse.LimitTotal)
	}
	held, err := rse.GetClaims(w.v, w.ID, element.ID)
	if err != nil {
		return err
	}
	_, limited, err := limit.GetLocal(w.v, w.ID, element.ID)
	if err != nil {
		return err
	}
	if claimed := max(held.Unlocked, held.Unread); !limited && bytes > mostWithoutQuota-min(claimed, mostWithoutQuota) {
		return command.Errorf(command.CodeInsufficientAccountLimit, "Account %s has no quota at %s, and may register at most 1 PB there "+
			"that no rule locks: ask for an account limit", w.name, element.Name)
	}
	if allowed, err := allowance.Allows(element, bytes); err != nil || allowed || !limited {
		return err
	}
	return command.Errorf(command.CodeInsufficientAccountLimit, "The quota of %s at %s has no room for %d more bytes: "+
		"its rules count against it, and %d bytes that it has registered and that no rule locks", w.name, element.Name, bytes, held.Unlocked)
}
