package operate

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// tokenCmd groups the commands for tokens and the keys that sign them.
type tokenCmd struct {
	Revoke    revokeCmd    `cmd:"" help:"Revoke one token or API key, or all tokens and keys of an account."`
	Keys      listKeysCmd  `cmd:"" help:"List the keys that sign tokens (root only)."`
	RotateKey rotateKeyCmd `cmd:"" help:"Make a new key that signs tokens from now on (root only)."`
	DeleteKey deleteKeyCmd `cmd:"" help:"Delete a key, which revokes all tokens that it has signed (root only)."`
}

type revokeCmd struct {
	cli.Caller `embed:""`
	TokenFile  string `help:"File with the token to revoke." placeholder:"FILE"`
	Of         string `arg:"" optional:"" name:"account" help:"Account whose tokens to revoke." predictor:"account"`
}

// Run revokes the token in --token-file, or all tokens of the account.
func (r *revokeCmd) Run(ctx context.Context, s *cli.Streams) error {
	if (r.Of == "") == (r.TokenFile == "") {
		return cli.WithCode(cli.ExitUsage, errors.New("give an account or --token-file"))
	}
	if apikey.IsIn(r.Of) || apikey.Account(r.TokenFile) != "" && !fileExists(r.TokenFile) {
		return cli.WithCode(cli.ExitUsage, errKeyAsArgument)
	}
	return r.Do(ctx, s, func(c *client.Client) error {
		if r.Of != "" {
			return c.RevokeTokens(ctx, r.Of)
		}
		token, err := textfile.ReadToken(r.TokenFile)
		if err != nil {
			return err
		}
		return c.RevokeToken(ctx, token)
	})
}

var errKeyAsArgument = errors.New("the argument is an API key, which stays valid: " +
	"revoke it with dapple account api-key revoke NAME, or write it into a file for dapple token revoke --token-file FILE")

func fileExists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

type listKeysCmd struct {
	cli.Result `embed:""`
	cli.Viewer `embed:""`
}

// Run lists the keys that sign tokens, the newest last.
func (l *listKeysCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = l.Text(s)
	return l.View(ctx, s, func(c *client.Client) error {
		keys, err := c.SigningKeys(ctx)
		for _, key := range keys {
			mark := ""
			if key.Signs {
				mark = "  signs new tokens"
			}
			fmt.Fprintf(s.Out, "%s  %s%s\n", key.ID, key.Created, mark)
		}
		return l.Print(err, map[string]any{"keys": keys})
	})
}

type rotateKeyCmd struct {
	cli.Result `embed:""`
	cli.Caller `embed:""`
}

// Run creates a new key for signing tokens, and prints its id.
func (r *rotateKeyCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = r.Text(s)
	return r.Do(ctx, s, func(c *client.Client) error {
		id, err := c.RotateSigningKey(ctx)
		if err == nil {
			fmt.Fprintln(s.Out, id)
		}
		return r.Print(err, map[string]any{"id": id})
	})
}

type deleteKeyCmd struct {
	cli.Caller `embed:""`
	ID         string `arg:"" help:"The key's id."`
}

// Run deletes a key for signing tokens.
func (d *deleteKeyCmd) Run(ctx context.Context, s *cli.Streams) error {
	if apikey.IsIn(d.ID) {
		return cli.WithCode(cli.ExitUsage, errKeyAsArgument)
	}
	return d.Do(ctx, s, func(c *client.Client) error { return c.DeleteSigningKey(ctx, d.ID) })
}
