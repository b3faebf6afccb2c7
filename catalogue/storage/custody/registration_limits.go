package custody

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

const terabyte = 1_000_000_000_000

// exceededTerabytes returns the value of the per-account limit l, in terabytes, if bytes exceeds it, and otherwise 0.
// No limit is below one terabyte, so most registrations read no setting.
func (w *Witness) exceededTerabytes(l share.Limit, bytes uint64) (int, error) {
	if bytes <= terabyte {
		return 0, nil
	}
	most, err := l.In(w.v)
	if err != nil || (bytes-1)/terabyte < uint64(most) {
		return 0, err
	}
	return most, nil
}

// CheckFile refuses a new replica that exceeds the limit share.FileTerabytes, unless the account is trusted at the RSE.
func (w *Witness) CheckFile(f *command.NewFile, bytes uint64) error {
	if w.Trusted {
		return nil
	}
	most, err := w.exceededTerabytes(share.FileTerabytes, bytes)
	if most == 0 {
		return err
	}
	return share.FileTerabytes.Refuse(most, fmt.Sprintf("file %s:%s has too many terabytes for the account %s", f.Scope, f.Name, w.name))
}

// CheckTombstone refuses to register a replica with a tombstone, unless the account is trusted with this
// replica (vouches) or may set tombstones. Otherwise an untrusted account could have the replica deleted later,
// after a mover has verified it and the file's owner has come to rely on it.
func (w *Witness) CheckTombstone(f *command.NewFile, vouches bool) error {
	if f.Tombstone == 0 || vouches {
		return nil
	}
	if may, err := account.May(w.v, w.name, account.ActionSetTombstones, nil); err != nil || may {
		return err
	}
	opening := fmt.Sprintf("Account %s can not set a tombstone on the file of another account: register %s:%s without one. ", w.name, f.Scope, f.Name)
	return account.Refuse(w.v, w.name, opening, account.ActionSetTombstones, nil)
}

// CheckRoom refuses new replicas with a total size of bytes if they exceed the account's quota, or the RSE's limit on
// its total size. If the account has no quota at the RSE, the limit share.UnlockedTerabytes applies instead. Accounts
// that are trusted at the RSE are not checked.
func (w *Witness) CheckRoom(element *rse.RSE, bytes uint64) error {
	if w.Trusted || bytes == 0 {
		return nil
	}
	held, err := rse.GetClaims(w.v, w.ID, element.ID)
	if err != nil {
		return err
	}
	if fits, err := limit.HasSpace(w.v, w.ID, element, bytes); err != nil {
		return err
	} else if !fits {
		space, err := limit.DescribeSpace(w.v, []*rse.RSE{element})
		if err != nil {
			return err
		}
		return command.Errorf(command.CodeRSEOverQuota, "%s has no space for %d more bytes: its limit %s is reached. %s", element.Name, bytes, rse.LimitTotal, space)
	}
	quota, limited, err := limit.GetLocal(w.v, w.ID, element.ID)
	if err != nil {
		return err
	}
	if !limited {
		// The account has no quota here, so apply the limit UnlockedTerabytes. Otherwise it could register
		// nonexistent files until the RSE's byte counters reach their maximum. The addition below cannot overflow,
		// because its operands are bounded by those counters.
		most, err := w.exceededTerabytes(share.UnlockedTerabytes, max(held.Unlocked, held.Unread)+bytes)
		if most == 0 {
			return err
		}
		return share.UnlockedTerabytes.Refuse(most, fmt.Sprintf("account %s has no quota at %s, and would have too many terabytes there "+
			"that no rule locks", w.name, element.Name))
	}
	allowance, err := new(limit.UsageChanges).Allowance(w.v, w.ID)
	if err != nil {
		return err
	}
	if allowed, err := allowance.AllowsNew(element, bytes); err != nil || allowed {
		return err
	}
	quotas, err := allowance.DescribeQuotas(w.name, []*rse.RSE{element})
	if err != nil {
		return err
	}
	which := "its global quota"
	if quota >= 0 {
		which = fmt.Sprintf("its quota of %d bytes, or a global one,", quota)
	}
	return command.Errorf(command.CodeInsufficientAccountLimit, "Account %s can not register %d more bytes at %s: %s would be exceeded. "+
		"Its rules count against it, and %d bytes that it has registered and that no rule locks. %s", w.name, bytes, element.Name, which, held.Unlocked, quotas)
}
