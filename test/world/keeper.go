package world

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/storagecheck"
)

// keeper uploads datasets, has rules keep two copies of their files, and ends some of the rules.
type keeper struct {
	*client.Client
	world    *world
	rand     *rand.Rand
	datasets []*keptDataset
	withGUID []string // one file of each acknowledged registration with GUIDs
}

// keptDataset is a dataset with a rule.
type keptDataset struct {
	name  string
	files []client.DIDName
	rule  string // "" if it has none, or if that is not known
	// subscribed is set if the subscription is to make its rule, and expires if it has a lifetime.
	subscribed, expires bool
	ended               bool // its rule was ended
	hit                 bool // a copy of one of its files may have been declared bad
}

const (
	keptFiles  = 4 // of a dataset
	keptCopies = 2
)

// prepare makes the sites.
func (k *keeper) prepare(ctx context.Context) error {
	if err := k.AddScope(ctx, "root", keptScope); err != nil {
		return err
	}
	all := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for _, site := range sites {
		protocol := client.Protocol{Scheme: "davs", Hostname: site + ".example", Port: 443, Prefix: "/", Impl: "x", LAN: all, WAN: all}
		if err := k.AddRSE(ctx, site, client.RSESettings{Deterministic: new(true)}); err != nil {
			return err
		}
		if err := k.AddProtocol(ctx, site, protocol); err != nil {
			return err
		}
		if err := k.SetAccountLimit(ctx, "root", site, -1); err != nil {
			return err
		}
	}
	return k.subscribe(ctx)
}

// run works until stop is closed.
func (k *keeper) run(stop <-chan struct{}) {
	for pass(stop, upTo(k.rand, time.Second)) {
		switch chance := k.rand.IntN(21); {
		case chance > 18:
			k.registerWithGUIDs()
		case chance > 14 && len(k.datasets) > 0:
			k.loseCopy(k.datasets[k.rand.IntN(len(k.datasets))])
		case chance > 11:
			k.publish()
		case len(k.datasets) == 0 || chance > 5:
			k.upload()
		case chance > 1:
			k.endRule(k.datasets[k.rand.IntN(len(k.datasets))])
		case chance == 1:
			k.checkUnmounted(sites[k.rand.IntN(len(sites))])
		default:
			k.explainAtLength(sites[k.rand.IntN(len(sites))])
		}
	}
}

// upload makes a dataset with a rule. It gives up at the first request whose outcome is not known.
func (k *keeper) upload() {
	ctx, cancel := deadline(30 * time.Second)
	defer cancel()
	d, err := k.addFiles(ctx)
	dataset := client.DIDName{Scope: keptScope, Name: d.name}
	if !k.done(err) || !k.done(k.AddDID(ctx, dataset, "DATASET")) || !k.done(k.Attach(ctx, dataset, d.files)) {
		return
	}
	rule := client.NewRule{Copies: keptCopies, RSEExpression: "SITE1|SITE2|SITE3", Grouping: "NONE", PurgeReplicas: true}
	if ids, err := k.AddRules(ctx, []client.DIDName{dataset}, rule); k.done(err) {
		d.rule = ids[0]
		k.world.storages.need(d.files, true)
	}
}

// done reports whether a request has succeeded. Faults may keep it from that, but the catalogue must not refuse it.
func (k *keeper) done(err error) bool {
	k.world.expectNoRefusal(err)
	return err == nil
}

// expectNoRefusal checks the error of a valid request of the Go client. The request may be the one that finds damage.
func (w *world) expectNoRefusal(err error) {
	e, answered := errors.AsType[*client.Error](err)
	if !answered || outcomeOf(&answer{status: e.Status}, nil) != refused {
		return
	}
	faulty := w.plan.loss == flippedBit || w.plan.loss == tornFile ||
		slices.ContainsFunc(w.machines, func(m *member) bool { return m.name == e.Node && m.stateErrors.Load() > 0 })
	if e.Status != http.StatusInternalServerError || !faulty {
		w.fail("answer", "a valid request is refused with %d: %v", e.Status, err)
	}
}

// addFiles stores and registers the files of a new dataset at one site.
func (k *keeper) addFiles(ctx context.Context) (*keptDataset, error) {
	d := &keptDataset{name: fmt.Sprintf("set%d", len(k.datasets))}
	k.datasets = append(k.datasets, d)
	var files []client.NewFile
	site := sites[k.rand.IntN(len(sites))]
	for i := range keptFiles {
		name := fmt.Sprintf("%s/%d", d.name, i)
		k.world.storages.set(storedFile{site, name}, true)
		files = append(files, client.NewFile{Scope: keptScope, Name: name, Bytes: 10, Adler32: "0cc737eb"})
		d.files = append(d.files, client.DIDName{Scope: keptScope, Name: name})
	}
	return d, k.AddReplicas(ctx, site, files)
}

// endRule ends a rule at once. Movers then delete the copies.
func (k *keeper) endRule(d *keptDataset) {
	if d.rule == "" {
		return
	}
	ctx, cancel := deadline(30 * time.Second)
	defer cancel()
	rule := d.rule
	d.rule = ""
	k.world.storages.need(d.files, false)
	d.ended = k.done(k.UpdateRule(ctx, rule, client.RuleUpdate{Lifetime: new(time.Duration(0))}))
}

// loseCopy takes one copy of a file from its storage and declares it bad, so that the rule has to
// copy it again. It does so once per dataset, while the rule has all copies. If clocks jump, the
// deletion of the bad copy could outlast its lease and hit the new one.
func (k *keeper) loseCopy(d *keptDataset) {
	at := storedFile{sites[k.rand.IntN(len(sites))], d.files[0].Name}
	if d.rule == "" || d.hit || k.world.plan.clocks || !k.world.storages.has(at) {
		return
	}
	ctx, cancel := deadline(30 * time.Second)
	defer cancel()
	if rule, err := k.GetRule(ctx, d.rule); err != nil || rule.State != "OK" {
		return
	}
	d.hit = true
	k.world.log.Info("FAULT", "what", "lost copy", "at", at.rse, "file", at.name)
	k.world.storages.set(at, false)
	if not, err := k.DeclareBadAt(ctx, at.rse, d.files[:1], "lost"); err != nil || len(not) > 0 {
		k.world.storages.set(at, true) // the catalogue may not know of the loss
	}
}

// checkUnmounted compares a site with the listing of a storage that is not mounted: it proves no file lost.
func (k *keeper) checkUnmounted(site string) {
	ctx, cancel := deadline(30 * time.Second)
	defer cancel()
	empty := func(context.Context, func(storage.File) error) error { return nil }
	found, err := storagecheck.Run(ctx, storagecheck.Config{Client: k.Client, RSE: site, Listing: empty, Lost: io.Discard, Dark: io.Discard})
	if err == nil && found.Lost > 0 {
		k.world.fail("storage check", "an empty listing of %s proves %d files lost", site, found.Lost)
	}
}

// explainAtLength asks for a lease with a text that is longer than any command may carry. No handler has a limit of its own for it.
func (k *keeper) explainAtLength(site string) {
	ctx, cancel := deadline(30 * time.Second)
	defer cancel()
	lease := client.Lease{RSEExpression: site, Limit: 1, Seconds: 1, Mover: &client.MoverAbilities{Schemes: []string{strings.Repeat("x", 1000)}}}
	if _, err := k.LeaseCopies(ctx, lease); err == nil {
		k.world.fail("limits", "a scheme of 1,000 characters is accepted")
	}
}

// await waits until every rule is satisfied and the sites have its copies, and until ended rules have left none.
func (k *keeper) await() {
	k.awaitGUIDs()
	for _, d := range k.datasets {
		if d.subscribed || d.expires {
			k.awaitPublished(d)
		}
		var err error
		if d.ended && !k.world.supervise(2*time.Minute, func() bool { err = k.purged(d); return err == nil }) {
			k.world.abort("rules", "%s, two minutes after the end of its rule: %v", d.name, err)
		}
		if d.rule != "" && !k.world.supervise(2*time.Minute, func() bool { err = k.satisfied(d); return err == nil }) {
			k.world.abort("rules", "the rule of %s after two minutes: %v", d.name, err)
		}
	}
}

// purged returns an error unless the files of a dataset have no available replica.
func (k *keeper) purged(d *keptDataset) error {
	ctx, cancel := deadline(10 * time.Second)
	defer cancel()
	for f, err := range k.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{{Scope: keptScope, Name: d.name}}}) {
		if err != nil && !errors.Is(err, client.ErrNotFound) {
			return err
		}
		if len(f.States) > 0 {
			return fmt.Errorf("%s has the replicas %v", f.Name, f.States)
		}
	}
	return nil
}

// satisfied returns what the rule of a dataset lacks.
func (k *keeper) satisfied(d *keptDataset) error {
	ctx, cancel := deadline(10 * time.Second)
	defer cancel()
	rule, err := k.GetRule(ctx, d.rule)
	if err != nil {
		return err
	}
	if rule.State != "OK" {
		return fmt.Errorf("it is %s", rule.State)
	}
	for _, f := range d.files {
		copies := 0
		for _, site := range sites {
			if k.world.storages.has(storedFile{site, f.Name}) {
				copies++
			}
		}
		if copies < keptCopies {
			return fmt.Errorf("it wants %d copies of %s, and the sites have %d", keptCopies, f.Name, copies)
		}
	}
	return nil
}
