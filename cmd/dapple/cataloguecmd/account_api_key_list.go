package cataloguecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// keyReaders is the number of accounts whose keys the command reads at once.
const keyReaders = 8

type apiKeyListCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Owner      string `env:"-" xor:"owner" help:"Account of the keys; by default your own." placeholder:"ACCOUNT" predictor:"account"`
	All        bool   `env:"-" xor:"owner" help:"List the keys of all accounts, the earliest end first. This needs an admin."`
}

// Run lists the keys.
func (c *apiKeyListCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		if c.All {
			return c.listAll(ctx, s, api)
		}

		me, err := api.LogIn(ctx)
		if err != nil {
			return err
		}

		keys, err := api.APIKeys(ctx, cmp.Or(c.Owner, me.Account))
		if err != nil {
			return err
		}
		return cli.PrintList(s, &c.Format, cli.Each(keys),
			cli.Col("NAME", func(k *client.APIKey) string { return k.Name }),
			cli.Col("IDENTITY", func(k *client.APIKey) string { return k.Identity }),
			cli.Col("READ-ONLY", func(k *client.APIKey) string { return cli.YesNo(k.ReadOnly) }),
			cli.Col("EXPIRES", func(k *client.APIKey) string { return cli.Moment(&k.Expires) }),
		)
	})
}

// ownedKey is a line in the list of all keys.
type ownedKey struct {
	Account string `json:"account"`
	client.APIKey
	State string `json:"state"`
	end   time.Time
}

func (c *apiKeyListCmd) listAll(ctx context.Context, s *cli.Streams, api *client.Client) error {
	active, err := keysOfAccounts(ctx, api, api.ListAccounts(ctx))
	if err != nil {
		return err
	}

	paused, err := keysOfAccounts(ctx, api, api.ListSuspendedAccounts(ctx))
	if err != nil {
		return err
	}
	for i := range paused {
		paused[i].State = "suspended"
	}

	keys := slices.Concat(active, paused)
	slices.SortStableFunc(keys, func(a, b ownedKey) int { return a.end.Compare(b.end) })
	return cli.PrintList(s, &c.Format, cli.Each(keys),
		cli.Col("ACCOUNT", func(k *ownedKey) string { return k.Account }),
		cli.Col("NAME", func(k *ownedKey) string { return k.Name }),
		cli.Col("IDENTITY", func(k *ownedKey) string { return k.Identity }),
		cli.Col("READ-ONLY", func(k *ownedKey) string { return cli.YesNo(k.ReadOnly) }),
		cli.Col("STATE", func(k *ownedKey) string { return k.State }),
		cli.Col("EXPIRES", func(k *ownedKey) string { return cli.Moment(&k.Expires) }),
	)
}

// keysOfAccounts returns the keys of all listed accounts, in their order. It fails unless it can read them all.
func keysOfAccounts(ctx context.Context, api *client.Client, list iter.Seq2[client.ListedAccount, error]) ([]ownedKey, error) {
	var accounts []string
	for a, err := range list {
		if err != nil {
			return nil, err
		}
		accounts = append(accounts, a.Account)
	}

	keys := make([][]ownedKey, len(accounts))
	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(keyReaders)
	for i, name := range accounts {
		readers.Go(func() (err error) {
			keys[i], err = keysOfAccount(ctx, api, name)
			return err
		})
	}

	err := readers.Wait()
	if errors.Is(err, client.ErrDenied) {
		return nil, fmt.Errorf("only an admin can list the keys of all accounts: %w", err)
	}
	return slices.Concat(keys...), err
}

func keysOfAccount(ctx context.Context, api *client.Client, account string) ([]ownedKey, error) {
	keys, err := api.APIKeys(ctx, account)
	if err != nil {
		return nil, err
	}

	owned := make([]ownedKey, len(keys))
	for i, key := range keys {
		end, err := time.Parse(time.RFC1123, key.Expires)
		if err != nil {
			return nil, fmt.Errorf("read the end of the API key %s of %s: %w", key.Name, account, err)
		}
		owned[i] = ownedKey{Account: account, APIKey: key, State: keyState(time.Until(end)), end: end}
	}
	return owned, nil
}

func keyState(left time.Duration) string {
	switch {
	case left <= 0:
		return "expired"
	case left < apikey.Notice:
		return "expiring"
	}
	return "valid"
}
