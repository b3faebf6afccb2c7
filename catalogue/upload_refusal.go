package catalogue

import (
	"cmp"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// explainRefusal adds the cause to the error that denies an account the registration of replicas. It does so if
// the account has a quota at the RSE, and either has too little of it left or does not own a file's scope. Other
// refusals, and all below feature level 10, keep their text.
func (n newReplicas) explainRefusal(v kv.View, issuer string, refusal error) error {
	if explains, err := kv.Reached(v, kv.Level10); err != nil || !explains {
		return cmp.Or(err, refusal)
	}
	holder, found, err := account.Find(v, issuer)
	if err != nil || !found {
		return cmp.Or(err, refusal)
	}
	quota, limited, err := limit.GetLocal(v, holder.ID, n.ID)
	if err != nil || !limited || !n.TellsScope() {
		return cmp.Or(err, refusal)
	}
	var cause string
	if _, err = account.AuthorizeNew(v, issuer, account.ActionAddReplicas, assumedQuota{n}, n.Name); err == nil {
		cause, err = n.describeMissingQuota(v, issuer, holder.ID, quota)
	} else if _, err = account.AuthorizeNew(v, issuer, account.ActionAddReplicas, assumedQuotaAndScope{assumedQuota{n}}, n.Name); err == nil {
		cause, err = n.describeForeignScope(v, issuer)
	}
	if command.CodeOf(err) == command.CodeAccessDenied {
		return refusal // the policy refuses for a reason other than quota or scope
	}
	if err != nil {
		return err
	}
	return command.Errorf(command.CodeAccessDenied, "%s%s", refusal.Error(), cause)
}

// assumedQuota wraps a registration and pretends that it fits the quota. If the permission check then passes,
// lack of quota was the reason for the refusal.
type assumedQuota struct{ newReplicas }

func (assumedQuota) HaveRoom(kv.View, string) (bool, error) { return true, nil }

// assumedQuotaAndScope wraps a registration of replicas, and pretends that it fits the quota and that the account
// owns the files' scopes. If the permission check passes only then, a foreign scope was the reason for the refusal.
type assumedQuotaAndScope struct{ assumedQuota }

func (assumedQuotaAndScope) AreOwnedBy(kv.View, string) (bool, error) { return true, nil }

func (n newReplicas) describeForeignScope(v kv.View, issuer string) (string, error) {
	if named, err := kv.Reached(v, kv.Level12); err != nil || named { // the refusal names the scope already
		return "", err
	}
	for _, f := range n.files {
		if owns, err := account.OwnsScope(v, issuer, f.GetScope()); err != nil || !owns {
			return fmt.Sprintf("It may register files there only in its own scopes, and does not own the scope %.256s. ", f.GetScope()), err
		}
	}
	return "", nil
}

func (n newReplicas) describeMissingQuota(v kv.View, issuer string, holder uint32, quota int64) (string, error) {
	size, missing, err := n.missingBytes(v)
	if err != nil || !missing {
		return "", err
	}
	allowance, err := new(limit.UsageChanges).Allowance(v, holder)
	if err != nil {
		return "", err
	}
	if allowed, err := allowance.AllowsNew(n.RSE, size); err != nil {
		return "", err
	} else if allowed {
		space, err := limit.DescribeSpace(v, []*rse.RSE{n.RSE})
		return fmt.Sprintf("%s has no space for %d more bytes: its limit %s is reached. %s", n.Name, size, rse.LimitTotal, space), err
	}
	quotas, err := allowance.DescribeQuotas(issuer, []*rse.RSE{n.RSE})
	if err != nil {
		return "", err
	}
	which := "its global quota"
	if quota >= 0 {
		which = fmt.Sprintf("its quota of %d bytes, or a global one,", quota)
	}
	held, err := rse.GetClaims(v, holder, n.ID)
	return fmt.Sprintf("With %d more bytes, %s would be reached or exceeded. "+
		"Its rules count against it, and %d bytes that it has registered and that no rule locks. %s", size, which, held.Unlocked, quotas), err
}
