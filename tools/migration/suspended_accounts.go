package migration

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	kindAccount = "account"

	accountActive    = "ACTIVE"
	accountSuspended = "SUSPENDED"
	accountDeleted   = "DELETED"

	whySuspended = "deleted at the source, but it may own something: it is suspended"
)

// includeSuspended returns the URL query that adds suspended accounts to an account listing. It works if the
// migration reads from Dapple or directly from Rucio's database. A Rucio server ignores it.
func includeSuspended() url.Values { return url.Values{"account_status": {accountSuspended}} }

// readAccounts returns the active and suspended accounts of a server. Not every server lists suspended
// accounts, so it also looks up each name in further. The accounts found that way may be deleted ones.
func readAccounts(ctx context.Context, api *client.Client, further []string) (all []client.Account, err error) {
	seen := map[string]bool{}
	for a, err := range api.ListAccounts(ctx) {
		if err != nil {
			return nil, err
		}
		seen[a.Account] = true
		all = append(all, client.Account{Account: a.Account, Type: a.Type, Email: a.Email, Status: accountActive})
	}
	further = slices.Clone(further)
	for a, err := range client.Lines[client.ListedAccount](ctx, api, []string{"accounts"}, includeSuspended(), nil) {
		if err != nil {
			return nil, err
		}
		further = append(further, a.Account)
	}
	for _, name := range further {
		if seen[name] {
			continue
		}
		seen[name] = true
		a, err := api.GetAccount(ctx, name)
		if err == nil {
			all = append(all, a)
		} else if !isItemRefused(err) {
			return nil, err
		}
	}
	return all, nil
}

// readSourceAccounts reads the accounts of the source. It also looks up the target's accounts and the owners of
// scopes, because an account that the source does not list may only be suspended.
func (r *run) readSourceAccounts(ctx context.Context) error {
	here, err := readAccounts(ctx, r.target, nil)
	if err != nil {
		return targetError(err)
	}
	scopes, err := r.source.ScopeOwners(ctx)
	if err != nil {
		return sourceError(err)
	}
	var further []string
	for _, a := range here {
		further = append(further, a.Account)
	}
	for _, s := range scopes {
		further = append(further, s.Account)
	}
	there, err := readAccounts(ctx, r.source, further)
	r.owners.status = map[string]string{}
	for _, a := range there {
		if a.Status != accountDeleted {
			r.owners.accounts, r.owners.details = append(r.owners.accounts, a.Account), append(r.owners.details, a)
			r.owners.status[a.Account] = a.Status
		}
	}
	return sourceError(err)
}

func listAccounts(ctx context.Context, r *run, api *client.Client, _ string) (list []reference, err error) {
	accounts := r.owners.details
	if api != r.source {
		if accounts, err = readAccounts(ctx, api, r.owners.accounts); err != nil {
			return nil, err
		}
	}
	for _, a := range accounts {
		if api != r.source && a.Status == accountSuspended && r.owners.status[a.Account] == "" {
			r.noteInexactOnce(kindAccount, a.Account, whySuspended)
		}
		path := []string{"accounts", a.Account}
		one := reference{name: a.Account, value: a.Type + " " + a.Email, add: request{http.MethodPost, path, map[string]string{"type": a.Type, "email": a.Email}}}
		settings := map[string]string{"account_type": a.Type, "email": a.Email}
		one.update = request{http.MethodPut, path, settings}
		if a.Account != r.self {
			settings["status"] = a.Status
		}
		switch {
		case a.Account == rootAccount:
			one.value, one.update = "", request{}
		case a.Account == r.self:
		case a.Status == accountActive:
			one.remove = request{http.MethodDelete, path, nil}
		default:
			one.value, one.finish = one.value+" "+a.Status, one.update
		}
		list = append(list, one)
	}
	return list, nil
}

// suspendTimeout bounds the request that suspends an account again, which is sent even if the run was interrupted.
const suspendTimeout = 10 * time.Second

// whileActive calls give, which creates something for an account at the migration's target server. That server
// refuses that for an inactive account. So if the account is suspended or deleted at the source, it is activated
// for the call and suspended afterwards.
func (r *run) whileActive(ctx context.Context, account string, give func() error) error {
	if !r.copies || account == "" || account == r.self || r.owners.status[account] == accountActive {
		return give()
	}
	r.activating.Lock()
	defer r.activating.Unlock()
	if err := r.activateAccount(ctx, account); err != nil {
		if isItemRefused(err) {
			// The target server has refused to activate the account. Try to create the account's item anyway: the server
			// refuses that too, so the failure is reported for that item.
			return give()
		}
		return err
	}
	err := give()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), suspendTimeout)
	defer cancel()
	failure := r.setAccountStatus(ctx, account, accountSuspended)
	if isItemRefused(failure) {
		r.reportRefusal(kindAccount, account, failure)
		return err
	}
	return errors.Join(err, failure)
}

// activateAccount makes an account of the target active, and creates it if it is missing.
func (r *run) activateAccount(ctx context.Context, account string) error {
	err := r.setAccountStatus(ctx, account, accountActive)
	if !errors.Is(err, client.ErrNotFound) {
		return err
	}
	was, err := r.source.GetAccount(ctx, account)
	switch {
	case err != nil && !isItemRefused(err):
		return fmt.Errorf("%w: %w", ErrSource, err)
	case err != nil || was.Type == "":
		was.Type = "USER"
	}
	if was.Status != accountSuspended {
		r.noteInexactOnce(kindAccount, account, whySuspended)
	}
	return r.target.AddAccount(ctx, account, was.Type, was.Email)
}

func (r *run) setAccountStatus(ctx context.Context, account, status string) error {
	return r.target.Call(ctx, http.MethodPut, []string{"accounts", account}, map[string]string{"status": status}, nil)
}
