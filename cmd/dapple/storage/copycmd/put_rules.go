package copycmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
)

// rulesByRSE returns the dataset's active, non-expiring rules, by the RSEs that they may use.
func (u *upload) rulesByRSE(ctx context.Context) (map[string][]client.Rule, error) {
	byExpression := map[string][]client.Rule{}
	for rule, err := range u.api.RulesOf(ctx, u.dataset) {
		if err != nil {
			return map[string][]client.Rule{}, unlessNotFound(err)
		}
		if keeping.Lasts(&rule) {
			byExpression[rule.RSEExpression] = append(byExpression[rule.RSEExpression], rule)
		}
	}

	byRSE := map[string][]client.Rule{}
	for expression, rules := range byExpression {
		rses, err := u.resolveExpression(ctx, expression)
		if err != nil {
			return nil, err
		}
		for _, rse := range rses {
			byRSE[rse] = append(byRSE[rse], rules...)
		}
	}
	return byRSE, nil
}

func (u *upload) keepingRule(rse string) client.NewRule {
	return client.NewRule{Copies: 1, RSEExpression: rse, Account: u.account, Comment: "Keeps what dapple put has uploaded"}
}

// keepDataset protects the uploads from deletion with a rule on the dataset, which it adds if necessary. Where it cannot,
// keepFiles protects each file. If it relies on the rule of another account, keepBesideStrangers checks each file.
func (u *upload) keepDataset(ctx context.Context) error {
	dataset, err := u.api.CountDID(ctx, u.dataset)
	if err != nil {
		return err
	}
	if !dataset.Open {
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("the dataset %s is closed: open it with %s",
			didText(u.dataset), shell.Command("dapple did reopen %s", didText(u.dataset))))
	}

	if u.ruled, err = u.rulesByRSE(ctx); err != nil {
		return err
	}
	if len(u.ruled[u.to.RSE.RSE]) == 0 {
		err = u.addDatasetRule(ctx)
	}
	return err
}

// addDatasetRule adds the account's rule for the dataset at the destination, unless the catalogue refuses it, or the rule
// would copy other files of the dataset there.
func (u *upload) addDatasetRule(ctx context.Context) error {
	dataset, err := u.api.CountDID(ctx, u.dataset)
	if err != nil {
		return err
	}
	allHere := dataset.Length == nil || *dataset.Length == 0
	for at, err := range u.api.DatasetReplicas(ctx, []client.DIDName{u.dataset}) {
		if err != nil {
			return err
		}
		allHere = allHere || at.RSE == u.to.RSE.RSE && at.AvailableFiles == at.Files
	}
	if !allHere {
		return nil
	}

	here := u.to.RSE.RSE
	ids, err := u.api.AddRules(ctx, []client.DIDName{u.dataset}, u.keepingRule(here))
	if apicheck.IsRefusal(err) {
		return nil
	}
	if err != nil {
		return err
	}

	for _, id := range ids {
		u.ruled[here] = append(u.ruled[here], client.Rule{ID: id, Account: u.account})
	}
	u.report.printMessage(fmt.Sprintf("added a rule that keeps %s at %s", didText(u.dataset), here))
	return nil
}

// keepFiles adds a rule for each file to protect it from deletion, unless a rule of the dataset does so already.
func (u *upload) keepFiles(ctx context.Context, batch []*localFile) error {
	if len(u.ruled[u.to.RSE.RSE]) > 0 {
		return nil
	}
	isKnown := func(f *localFile) bool { return f.known != nil && f.known.States[u.to.RSE.RSE] != "" }
	if err := u.inParallel(u.keepKnown)(ctx, filterFiles(batch, isKnown)); err != nil {
		return err
	}
	return eachHalf(filterFiles(batch, func(f *localFile) bool { return !isKnown(f) }), func(some []*localFile) error {
		_, err := u.api.AddRules(ctx, didsOf(some), u.keepingRule(u.to.RSE.RSE))
		switch {
		case hasClass(err, "DuplicateRule") && len(some) == 1:
			return u.keepKnown(ctx, some[0])
		case hasClass(err, "InsufficientAccountLimit") && u.to.attributes["tombstone_delay"] == nil:
			// The account has no quota for a rule that protects the files, but they are safe without one: at an
			// RSE without the attribute tombstone_delay, new replicas are not marked for deletion.
			return nil
		}
		return err
	})
}

// keepKnown adds a rule that protects a replica which was at the destination before this run. Such a replica may
// have a tombstone, or only rules that expire. A refusal is no error if the replica is safe anyway. After a
// refusal for quota, keepKnown sends no more requests for such replicas.
func (u *upload) keepKnown(ctx context.Context, f *localFile) error {
	isSafe := f.held[u.to.RSE.RSE].Stays() || !u.to.Deletable
	if isSafe && u.lacksQuota.Load() {
		return nil
	}
	err := keeping.Keep(ctx, u.api, f.did, u.keepingRule(u.to.RSE.RSE))
	if hasClass(err, "InsufficientAccountLimit") {
		u.lacksQuota.Store(true)
	}
	if apicheck.IsRefusal(err) && isSafe {
		return nil
	}
	return err
}

// finishRules copies the dataset's files to the other RSEs that its replication rules require, as far as this host
// can make those copies itself.
func (u *upload) finishRules(ctx context.Context, s *cli.Streams, web storage.WebAccess) error {
	ids, err := localcopies.RulesOf(ctx, u.api, u.dataset)
	if err != nil || len(ids) == 0 {
		return err
	}
	_, err = localcopies.Wait(ctx, localcopies.Config{
		Client: u.api, Folders: u.Options.Folder, Web: web, Hosts: u.Options.Storage.Hosts, Err: s.Err, OnlyOwn: true,
	}, ids)
	if errors.As(err, new(*localcopies.Unfinished)) { // unfinished copies are no error: the upload is complete
		fmt.Fprintln(s.Err, err)
		return nil
	}
	return err
}
