package client

import (
	"math"
	"time"
)

// Keepers says what keeps the copies of a file.
type Keepers struct {
	// Rules are the rules that cover the file or lock one of its replicas, the oldest first.
	Rules []KeepingRule `json:"rules"`
	// Originals names, by RSE, the application that has registered the replica there. It has only stored replicas
	// without a tombstone. They outlive every rule that does not purge replicas.
	Originals map[string]string `json:"originals"`
	// OutlivesRules is set if a restore, a rollback or new content has taken the place of a replica that outlived its
	// rules. Movers then keep the file's last good copy.
	OutlivesRules bool `json:"outlives_rules,omitempty"`
}

// KeepingRule is a rule as it concerns one file. ID and Account are "" if the rule is hidden from a confined account.
type KeepingRule struct {
	ID      string `json:"id"`
	Account string `json:"account"`
	State   string `json:"state"`
	Copies  int    `json:"copies"`
	// RSEs are the RSEs at which the rule locks a replica of the file, in any state.
	RSEs []string `json:"rses"`
	// Trusted is set if the rule belongs to the caller, to an administrator, or to the owner of the file or its scope.
	Trusted bool `json:"trusted"`
	// Until is the time from which the rule may stop keeping the file, or "" for never. It takes into account the
	// lifetimes of the rule, of the file, and of the collections through which the rule covers the file. For a trusted
	// rule, a collection counts as ending now if the owner of its scope is not trusted.
	Until string `json:"until"`
}

// Lasts reports whether the rule is active, and keeps the file until a person changes something.
func (r *KeepingRule) Lasts() bool {
	return r.Until == "" && (r.State == "OK" || r.State == "REPLICATING" || r.State == "STUCK")
}

func (k *Keepers) decode(all fields) error {
	k.Rules, k.Originals = []KeepingRule{}, map[string]string{}
	for all.next() {
		switch all.number {
		case 1:
			all.err = k.addRule(all.nestedFields())
		case 2:
			all.err = k.addOriginal(all.nestedFields())
		case 3:
			k.OutlivesRules = all.value != 0
		}
	}
	return all.err
}

func (k *Keepers) addRule(all fields) error {
	r := KeepingRule{RSEs: []string{}}
	for all.next() {
		switch all.number {
		case 1:
			r.ID = all.text
		case 2:
			r.Account = all.text
		case 3:
			r.State = all.text
		case 4:
			r.Copies = int(min(all.value, math.MaxInt32))
		case 5:
			r.RSEs = append(r.RSEs, all.text)
		case 6:
			r.Trusted = all.value != 0
		case 7:
			r.Until = time.UnixMicro(int64(min(all.value, math.MaxInt64))).UTC().Format(time.RFC1123)
		}
	}
	k.Rules = append(k.Rules, r)
	return all.err
}

func (k *Keepers) addOriginal(all fields) error {
	var rse, account string
	for all.next() {
		switch all.number {
		case 1:
			rse = all.text
		case 2:
			account = all.text
		}
	}
	k.Originals[rse] = account
	return all.err
}
