package copycmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/cli/internal/keeping"
	"github.com/dapple-catalogue/dapple/cli/internal/localcopies"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
	"github.com/dapple-catalogue/dapple/storage"
)

// ruledRSEs returns the RSEs that the dataset's active, non-expiring rules may use.
func (u *upload) ruledRSEs(ctx context.Context) (rses []string, err error) {
	var expressions []string
	for rule, err := range u.api.RulesOf(ctx, u.dataset) {
		if err != nil {
			return nil, unlessNotFound(err)
		}
		if keeping.Lasts(&rule) && !slices.Contains(expressions, rule.RSEExpression) {
			expressions = append(expressions, rule.RSEExpression)
		}
	}
	for _, expression := range expressions {
		some, err := u.resolveExpression(ctx, expression)
		if err != nil {
			return nil, err
		}
		rses = append(rses, some...)
	}
	return rses, nil
}

func (u *upload) keepingRule() client.NewRule {
	return client.NewRule{Copies: 1, RSEExpression: u.to.RSE.RSE, Account: u.account, Comment: "Keeps what dapple put has uploaded"}
}

// keepDataset protects the uploads from deletion with a rule on the dataset, which it adds if necessary. It adds
// no rule that would copy other files of the dataset to the RSE. In that case, keepFiles protects each file.
func (u *upload) keepDataset(ctx context.Context) error {
	dataset, err := u.api.CountDID(ctx, u.dataset)
	if err != nil {
		return err
	}
	if !dataset.Open {
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("the dataset %s is closed: open it with dapple did reopen %s", didText(u.dataset), locations.Quote(didText(u.dataset))))
	}
	u.ruled, err = u.ruledRSEs(ctx)
	if u.kept = slices.Contains(u.ruled, u.to.RSE.RSE); u.kept || err != nil {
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
	if _, err = u.api.AddRules(ctx, []client.DIDName{u.dataset}, u.keepingRule()); isRefusal(err) {
		return nil
	}
	if u.kept = err == nil; u.kept {
		u.report.printMessage(fmt.Sprintf("added a rule that keeps %s at %s", didText(u.dataset), u.to.RSE.RSE))
	}
	return err
}

// isRefusal reports whether the catalogue has understood a request, and does not allow it.
func isRefusal(err error) bool {
	return errors.Is(err, client.ErrConflict) || errors.Is(err, client.ErrDenied) || errors.Is(err, client.ErrInvalid) || errors.Is(err, client.ErrNotFound)
}

// keepFiles adds a rule for each file to protect it from deletion, unless a rule of the dataset does so already.
func (u *upload) keepFiles(ctx context.Context, batch []*localFile) error {
	if u.kept {
		return nil
	}
	isKnown := func(f *localFile) bool { return f.known != nil && f.known.States[u.to.RSE.RSE] != "" }
	if err := u.inParallel(u.keepKnown)(ctx, filterFiles(batch, isKnown)); err != nil {
		return err
	}
	return eachHalf(filterFiles(batch, func(f *localFile) bool { return !isKnown(f) }), func(some []*localFile) error {
		_, err := u.api.AddRules(ctx, didsOf(some), u.keepingRule())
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
	err := keeping.Keep(ctx, u.api, f.did, u.keepingRule())
	if hasClass(err, "InsufficientAccountLimit") {
		u.lacksQuota.Store(true)
	}
	if isRefusal(err) && isSafe {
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
