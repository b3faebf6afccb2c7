package freecmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/cli/internal/keeping"
	"github.com/dapple-catalogue/dapple/cli/internal/originals"
	"github.com/dapple-catalogue/dapple/cli/internal/removal"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

const (
	// patience is the maximum time to wait for rules that expire within a minute, such as one that was just moved.
	patience = 90 * time.Second
	// pause is the polling interval of that wait.
	pause = 200 * time.Millisecond
)

func namesOf(files []*original) []client.DIDName {
	names := make([]client.DIDName, len(files))
	for i, f := range files {
		names[i] = f.did
	}
	return names
}

// checkNotCopiedBack refuses the whole run if a rule wants one of the files in the folder, and prints how to move
// that rule. It waits for the locks of rules that are about to expire.
func (r *run) checkNotCopiedBack(ctx context.Context, files []*original) error {
	adviser, deadline := originals.NewRuleAdviser(r.API, r.place.Name, r.printMessage), time.Now().Add(patience)
	for locked := namesOf(files); len(locked) > 0 && time.Now().Before(deadline); {
		var err error
		if locked, err = r.findLockedHere(ctx, locked); err != nil {
			return err
		}
		refused := false
		for _, did := range locked {
			wanted, err := adviser.CopiesBack(ctx, did)
			if err != nil {
				return err
			}
			refused = refused || wanted
		}
		if refused {
			return removal.Refusal("a rule would copy the files back to %s", r.place.Name)
		}
		if len(locked) > 0 {
			time.Sleep(pause)
		}
	}
	return nil
}

func (r *run) findLockedHere(ctx context.Context, files []client.DIDName) (locked []client.DIDName, _ error) {
	for some := range slices.Chunk(files, removal.Batch) {
		held, err := locations.Replicas(ctx, r.API, some)
		if err != nil {
			return nil, err
		}
		for _, did := range some {
			if held[did][r.place.Name].Locked {
				locked = append(locked, did)
			}
		}
	}
	return locked, nil
}

// keptCopies names the other RSEs at which a lasting rule keeps a good copy of a file, or says why there are none.
type keptCopies struct {
	rses    []string
	whyNone error
}

// findKeptCopies asks the catalogue for the copies on which the removal of each file may rely. Apart from the
// places of the rules' locks, it reuses nothing from earlier calls, so a call just before an unlink is current.
func (r *run) findKeptCopies(ctx context.Context, files []*original) (map[client.DIDName]keptCopies, error) {
	names, all := namesOf(files), map[client.DIDName]keptCopies{}
	listed, err := client.Collect(r.API.ListReplicas(ctx, client.ReplicaQuery{DIDs: names, Domain: "all", AllStates: true, IgnoreAvailability: true, Verdicts: true, OnlyOwn: true}))
	if err != nil {
		return nil, err
	}
	held, err := locations.Replicas(ctx, r.API, names)
	if err != nil {
		return nil, err
	}
	expiring, err := keeping.Expiring(ctx, r.API, names)
	if err != nil {
		return nil, err
	}
	for _, did := range names {
		all[did] = keptCopies{whyNone: errors.New("it has just left the catalogue; first run: " + r.addCommand())}
	}
	keepers := &keepers{run: r, trusted: map[string]bool{r.account: true, "root": true}, above: map[client.DIDName][]client.DIDName{}, ends: map[client.DIDName]bool{}}
	for i := range listed {
		now, did := &listed[i], removal.NameOf(&listed[i])
		f, found := r.files[did], keptCopies{whyNone: expiring[did]}
		switch {
		case found.whyNone != nil:
		case locations.SumsOf(now) != f.Sums, !slices.Equal(now.RSEs[r.place.Name], f.pfns[r.place.Name]):
			found.whyNone = errors.New("its record has just changed; run the command again")
		case now.States[r.place.Name] != "AVAILABLE":
			found.whyNone = errors.New("its replica here is not available; to see why, run: dapple verify " + f.quotedDID())
		case held[did][r.place.Name].Locked:
			found.whyNone = errors.New("a rule locks it here; to find the rule, run: dapple rule list --keeps " + f.quotedDID())
		default:
			if found, err = keepers.chooseCopies(ctx, f, now, held[did]); err != nil {
				return nil, err
			}
		}
		all[did] = found
	}
	return all, nil
}

// keepers finds the rules that keep files for good. It caches the responses for one call of findKeptCopies.
type keepers struct {
	*run
	// trusted says whether an account is the caller or an administrator.
	trusted map[string]bool
	// above has the parents of DIDs, and ends says whether a collection has a lifetime.
	above map[client.DIDName][]client.DIDName
	ends  map[client.DIDName]bool
}

func (k *keepers) chooseCopies(ctx context.Context, f *original, now *client.Replicas, held map[string]locations.Replica) (found keptCopies, _ error) {
	rules, err := client.Collect(k.API.RulesKeeping(ctx, f.did))
	if err != nil {
		return found, err
	}
	found.whyNone = fmt.Errorf("no rule keeps a copy elsewhere; first run: dapple rule add SCOPE:DATASET 1 %s --wait", locations.Quote(`*\`+locations.InPlace))
	for i := range rules {
		rule := &rules[i]
		flaw, err := k.findFlaw(ctx, rule, f.did)
		if err != nil {
			return found, err
		}
		if flaw != "" {
			found.whyNone = fmt.Errorf("the rule %s %s; first add a rule without an end, on a dataset without one: dapple rule add", rule.ID, flaw)
			continue
		}
		rses, err := k.lockedAt(ctx, rule.ID, f.did)
		if err != nil {
			return found, err
		}
		for _, rse := range rses {
			switch verdict := now.Verdicts[rse]; {
			case rse == k.place.Name || !held[rse].Locked || slices.Contains(found.rses, rse):
			case verdict == client.VerdictGood:
				found.rses = append(found.rses, rse)
			case now.States[rse] != "AVAILABLE":
				found.whyNone = fmt.Errorf("its copy at %s does not exist yet; first run: dapple rule wait %s", rse, rule.ID)
			default:
				found.whyNone = fmt.Errorf("its copy at %s is %s; first run: dapple verify %s", rse, verdict, f.quotedDID())
			}
		}
	}
	slices.Sort(found.rses)
	return found, nil
}

// findFlaw says why a rule may stop keeping a file without the user's doing, or returns "".
func (k *keepers) findFlaw(ctx context.Context, rule *client.Rule, file client.DIDName) (string, error) {
	if !keeping.Lasts(rule) || rule.ChildID != nil {
		return "has an end, or is not active", nil
	}
	if trusted, err := k.isTrusted(ctx, rule.Account); err != nil || !trusted {
		return "belongs to " + rule.Account + ", who is neither you nor an administrator", err
	}
	if lasts, err := k.liesLastinglyIn(ctx, file, client.DIDName{Scope: rule.Scope, Name: rule.Name}); err != nil || !lasts {
		return "keeps it only through a dataset or container that has an end", err
	}
	return "", nil
}

func (k *keepers) isTrusted(ctx context.Context, account string) (bool, error) {
	if _, known := k.trusted[account]; !known {
		var admin struct{ Value any }
		err := k.API.Call(ctx, http.MethodGet, []string{"accounts", account, "attr", "admin"}, nil, &admin)
		if err != nil && !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrDenied) {
			return false, err
		}
		k.trusted[account] = err == nil && admin.Value != false
	}
	return k.trusted[account], nil
}

// liesLastinglyIn reports whether a DID is top, or lies below top by way of collections of which none has a
// lifetime, including top.
func (k *keepers) liesLastinglyIn(ctx context.Context, did, top client.DIDName) (lasts bool, err error) {
	if did == top {
		return true, nil
	}
	if _, known := k.above[did]; !known {
		if k.above[did], err = client.Collect(locations.Parents(ctx, k.API, did)); err != nil {
			return false, err
		}
	}
	for _, parent := range k.above[did] {
		if _, known := k.ends[parent]; !known {
			collection, err := k.API.GetDID(ctx, parent)
			if err != nil {
				return false, err
			}
			k.ends[parent] = collection.ExpiredAt != nil
		}
		if k.ends[parent] {
			continue
		}
		if lasts, err = k.liesLastinglyIn(ctx, parent, top); lasts || err != nil {
			return lasts, err
		}
	}
	return false, nil
}

// lockedAt returns the RSEs at which a rule locks a file. It lists a rule's locks only once per run.
func (r *run) lockedAt(ctx context.Context, rule string, file client.DIDName) ([]string, error) {
	if r.locks[rule] == nil {
		byFile := map[client.DIDName][]string{}
		for lock, err := range r.API.LocksOf(ctx, rule) {
			if err != nil {
				return nil, err
			}
			if did := (client.DIDName{Scope: lock.Scope, Name: lock.Name}); r.files[did] != nil {
				byFile[did] = append(byFile[did], lock.RSE)
			}
		}
		r.locks[rule] = byFile
	}
	return r.locks[rule][file], nil
}
