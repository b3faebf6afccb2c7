package freecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/addcmd"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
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
	adviser, deadline := addcmd.NewRuleAdviser(r.API, r.place.Name, r.printMessage), time.Now().Add(patience)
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

// keptCopies names the other RSEs at which lasting rules keep a good copy of a file. If these are too few, it names
// none, and says why.
type keptCopies struct {
	rses []string
	// needed is the largest number of copies that one of these rules asks for.
	needed  int
	whyNone error
}

// findKeptCopies asks the catalogue for the copies on which the removal of each file may rely. It reuses nothing from
// earlier calls, so a call just before an unlink is current.
func (r *run) findKeptCopies(ctx context.Context, files []*original) (map[client.DIDName]keptCopies, error) {
	names, all := namesOf(files), map[client.DIDName]keptCopies{}
	listed, err := client.Collect(locations.ListWithKeepers(ctx, r.API, client.ReplicaQuery{
		DIDs: names, Domain: "all", AllStates: true, IgnoreAvailability: true, Verdicts: true, Parents: true, OnlyOwn: true,
	}))
	if err != nil {
		return nil, err
	}
	for _, did := range names {
		all[did] = keptCopies{whyNone: errors.New("it has just left the catalogue; " + addFirst)}
	}
	locksHere := func(rule client.KeepingRule) bool { return slices.Contains(rule.RSEs, r.place.Name) }
	for i := range listed {
		now, did := &listed[i], removal.NameOf(&listed[i])
		f, found := r.files[did], keptCopies{}
		switch {
		case locations.SumsOf(now) != f.Sums, !slices.Equal(now.RSEs[r.place.Name], f.pfns[r.place.Name]):
			found.whyNone = errors.New("its record has just changed; run the command again")
		case now.States[r.place.Name] != "AVAILABLE":
			found.whyNone = errors.New("its replica here is not available; to see why, run: " + f.verifyCommand())
		case slices.ContainsFunc(now.Keepers.Rules, locksHere):
			found.whyNone = errors.New("a rule locks it here; to find the rule, run: " + shell.Command("dapple rule list --keeps %s", f.did.Scope+":"+f.did.Name))
		default:
			if found = r.chooseCopies(f, now); found.needed == 0 {
				found.whyNone = r.explainNoRule(ctx, now)
			}
		}
		all[did] = found
	}
	return all, nil
}

// chooseCopies returns the good copies that lasting and trusted rules keep. needed is 0 if there is no such rule.
func (r *run) chooseCopies(f *original, now *client.Replicas) (found keptCopies) {
	var largest string
	var lack error
	for _, rule := range now.Keepers.Rules {
		if !rule.Lasts() || !rule.Trusted {
			continue
		}
		if rule.Copies > found.needed {
			found.needed, largest = rule.Copies, rule.ID
		}
		for _, rse := range rule.RSEs {
			switch verdict := now.Verdicts[rse]; {
			case r.volatile[rse]:
				lack = fmt.Errorf("its copy at %s does not count, because that RSE is volatile; first add a rule at another RSE: dapple rule add", rse)
			case verdict == client.VerdictGood:
				found.rses = append(found.rses, rse)
			case now.States[rse] != "AVAILABLE":
				lack = fmt.Errorf("its copy at %s does not exist yet; first run: %s", rse, shell.Command("dapple rule wait %s", rule.ID))
			default:
				lack = fmt.Errorf("its copy at %s is %s; first run: %s", rse, verdict, f.verifyCommand())
			}
		}
	}
	slices.Sort(found.rses)
	if found.rses = slices.Compact(found.rses); len(found.rses) >= found.needed {
		return found
	}
	lack = cmp.Or(lack, fmt.Errorf("a rule has no place for its copy yet; to see why, run: %s", shell.Command("dapple rule show %s", largest)))
	if len(found.rses) > 0 {
		lack = fmt.Errorf("it has only %d of the %d copies that its rule asks for: %w", len(found.rses), found.needed, lack)
	}
	return keptCopies{needed: found.needed, whyNone: lack}
}

// explainNoRule says why none of a file's rules is one to rely on.
func (r *run) explainNoRule(ctx context.Context, now *client.Replicas) error {
	if len(now.Keepers.Rules) == 0 {
		// The owner of another scope can delete its datasets, so a rule on them would not do.
		own := slices.DeleteFunc(now.Parents, func(parent string) bool { return !strings.HasPrefix(parent, now.Scope+":") })
		nearest := append(own, now.Scope+":"+now.Name)[0]
		return fmt.Errorf("no rule keeps a copy elsewhere; first run: %s",
			shell.Command("dapple rule add %s 1 %s --wait", nearest, `*\`+locations.InPlace))
	}
	rule := now.Keepers.Rules[len(now.Keepers.Rules)-1]
	flaw := "belongs to " + rule.Account + ", who is neither you, nor the file's owner, nor an administrator"
	if !rule.Lasts() {
		flaw = r.describeEnd(ctx, rule.ID)
	}
	return fmt.Errorf("the rule %s %s; first add a rule without an end, on a dataset without one: dapple rule add", rule.ID, flaw)
}

// describeEnd says whether a rule that does not last ends itself, or with a collection.
func (r *run) describeEnd(ctx context.Context, id string) string {
	if r.flaws[id] == "" {
		r.flaws[id] = "has an end, or is not active"
		if rule, err := r.API.GetRule(ctx, id); err == nil && keeping.Lasts(&rule) {
			r.flaws[id] = "keeps it only through a dataset or container that has an end, or that another account can delete"
		}
	}
	return r.flaws[id]
}
