package copycmd

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// A stranger is an account that is not the uploader, an administrator, or the owner of a file or its scope. It can end
// its rule without their notice. Most copies outlive such a rule, and a second rule would only use up the uploader's quota.
// The catalogue says which copies do not, once the files are in the dataset.

// exposure describes the files whose copy at an RSE depends on a stranger's rule, because the account's rule was refused.
type exposure struct {
	files int64
	// first is the first of these files, and refusal the error for its rule.
	first   client.DIDName
	refusal error
}

// keepBesideStrangers adds rules for the copies that movers could delete after the end of a stranger's rule on the dataset.
// A refused rule fails no file, because the stranger's rule still keeps it.
func (u *upload) keepBesideStrangers(ctx context.Context, batch []*localFile) error {
	exposed, err := u.findExposed(ctx, batch)
	if err != nil {
		return err
	}

	for _, rse := range slices.Sorted(maps.Keys(exposed)) {
		if rse == u.to.RSE.RSE {
			if err := u.addDatasetRule(ctx); err != nil {
				return err
			}
		}
		if u.reliesOnOthers(rse) {
			u.keepExposed(ctx, rse, exposed[rse])
		}
	}
	return ctx.Err()
}

// reliesOnOthers reports whether the dataset has rules for an RSE, and none of them is the account's.
func (u *upload) reliesOnOthers(rse string) bool {
	isOwn := func(rule client.Rule) bool { return rule.Account == u.account }
	return len(u.ruled[rse]) > 0 && !slices.ContainsFunc(u.ruled[rse], isOwn)
}

// findExposed returns, by RSE, the files whose copy would be deletable without the rules of strangers.
func (u *upload) findExposed(ctx context.Context, batch []*localFile) (map[string][]client.DIDName, error) {
	batch = filterFiles(batch, func(f *localFile) bool { return u.reliesOnOthers(u.holderOf(f)) })
	if len(batch) == 0 {
		return nil, nil
	}

	held, err := locations.Replicas(ctx, u.api, didsOf(batch))
	if err != nil {
		return nil, err
	}
	batch = filterFiles(batch, func(f *localFile) bool {
		replica := held[f.did][u.holderOf(f)]
		return replica.State == "AVAILABLE" && !replica.Stays()
	})
	if len(batch) == 0 {
		return nil, nil
	}

	query := client.ReplicaQuery{DIDs: didsOf(batch), AllStates: true, IgnoreAvailability: true, OnlyOwn: true}
	listed, err := byName(locations.ListWithKeepers(ctx, u.api, query))
	if err != nil {
		return nil, err
	}
	exposed := map[string][]client.DIDName{}
	for _, f := range batch {
		if rse := u.holderOf(f); !u.hasTrustedRule(listed[f.did], rse) {
			exposed[rse] = append(exposed[rse], f.did)
		}
	}
	return exposed, nil
}

// hasTrustedRule reports whether an account that is not a stranger keeps a file at an RSE. A rule of the dataset counts even
// if the dataset has a lifetime, because the upload is to last only as long as the dataset.
func (u *upload) hasTrustedRule(file *client.Replicas, rse string) bool {
	if file == nil {
		return false
	}

	for _, keeper := range file.Keepers.Rules {
		isOfDataset := slices.ContainsFunc(u.ruled[rse], func(rule client.Rule) bool { return rule.ID == keeper.ID })
		if keeper.Trusted && isOfDataset {
			return true
		}
	}
	return keeping.HasReliableRule(file.Keepers, rse)
}

// keepExposed adds a rule for each file at an RSE, and notes the files that get none.
func (u *upload) keepExposed(ctx context.Context, rse string, files []client.DIDName) {
	if _, err := u.api.AddRules(ctx, files, u.keepingRule(rse)); err == nil {
		return
	}

	var err error
	for _, file := range files {
		if !hasClass(err, "InsufficientAccountLimit") { // otherwise, spare the catalogue a refusal per file
			err = keeping.Keep(ctx, u.api, file, u.keepingRule(rse))
		}
		if err != nil {
			u.noteExposure(rse, file, err)
		}
	}
}

func (u *upload) noteExposure(rse string, file client.DIDName, refusal error) {
	u.report.updateSummary(func(s *summary) {
		e, known := s.exposedAt[rse]
		if !known {
			e = exposure{first: file, refusal: refusal}
		}
		e.files++
		s.exposedAt[rse] = e
	})
}

// warnOfExposure warns of the files that only a stranger's rule keeps.
func (u *upload) warnOfExposure() {
	var all map[string]exposure
	u.report.updateSummary(func(s *summary) { all = maps.Clone(s.exposedAt) })

	for _, rse := range slices.Sorted(maps.Keys(all)) {
		e := all[rse]
		u.report.printMessage(fmt.Sprintf("warning: only the rule of another account keeps %s at %s, such as %s; if that rule ends, %v",
			formatFiles(e.files), rse, didText(e.first), e.refusal))
	}
}
