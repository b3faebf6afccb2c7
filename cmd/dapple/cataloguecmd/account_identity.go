package cataloguecmd

import (
	"cmp"
	"context"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type accountIdentityCmd struct {
	cli.Viewer      `embed:""`
	cli.Format      `embed:""`
	Delete          string    `env:"-" help:"Identity to delete." placeholder:"IDENTITY"`
	Type            cli.Upper `env:"-" default:"" enum:"USERPASS,X509,OIDC," help:"USERPASS for a user name with a password, X509 for the subject of a certificate, or OIDC. By default, the command adds or deletes USERPASS, and lists all types." placeholder:"TYPE"`
	Email           string    `env:"-" help:"Address of the person." placeholder:"ADDRESS"`
	NewPasswordFile string    `env:"-" help:"File with the new password; by default the command asks on the terminal." placeholder:"FILE"`
	Name            string    `arg:"" name:"account" help:"The account." predictor:"account"`
	Identity        string    `arg:"" optional:"" help:"User name or subject to add. If you give neither this nor --delete, the command shows the identities."`
}

// Run shows the identities, or adds or deletes one.
func (c *accountIdentityCmd) Run(ctx context.Context, s *cli.Streams) error {
	kind := cmp.Or(string(c.Type), "USERPASS")
	switch {
	case c.Identity != "" && c.Delete != "":
		return cli.UsageError("give an identity or --delete, not both")
	case c.NewPasswordFile != "" && kind != "USERPASS":
		return cli.UsageError("--type %s has no password: leave out --new-password-file", kind)
	case c.ReadsOldData() && c.Identity+c.Delete != "":
		return cli.ErrChangeByOldData
	case c.Identity != "":
		return (&addIdentityCmd{Caller: c.Caller, NewPassword: cli.NewPassword{NewPasswordFile: c.NewPasswordFile}, Type: kind, Email: c.Email, Name: c.Name, Identity: c.Identity}).Run(ctx, s)
	case c.Email != "" || c.NewPasswordFile != "":
		return cli.UsageError("give the identity to add")
	case c.Delete != "":
		return (&deleteIdentityCmd{Caller: c.Caller, Type: kind, Name: c.Name, Identity: c.Delete}).Run(ctx, s)
	}
	return c.View(ctx, s, func(api *client.Client) error {
		all, err := client.Collect(api.Identities(ctx, c.Name))
		if err != nil {
			return err
		}
		all = slices.DeleteFunc(all, func(i client.Identity) bool { return c.Type != "" && i.Type != kind })
		return cli.PrintList(s, &c.Format, cli.Each(all),
			cli.Col("IDENTITY", func(i *client.Identity) string { return i.Identity }),
			cli.Col("TYPE", func(i *client.Identity) string { return i.Type }),
			cli.Col("EMAIL", func(i *client.Identity) string { return i.Email }),
		)
	})
}

type addIdentityCmd struct {
	cli.Caller      `embed:""`
	cli.NewPassword `embed:""`
	Type            string `env:"-" default:"USERPASS" enum:"USERPASS,X509,OIDC" help:"USERPASS for a user name with a password, X509 for the subject of a certificate, or OIDC."`
	Email           string `env:"-" help:"Address of the person." placeholder:"ADDRESS"`
	Name            string `arg:"" name:"account" help:"The account." predictor:"account"`
	Identity        string `arg:"" help:"User name, subject of the certificate such as /CN=joe, or SUB=..., ISS=... of the token."`
}

// Run adds the identity to the account. It reads a password only for an identity of the type USERPASS.
func (a *addIdentityCmd) Run(ctx context.Context, s *cli.Streams) error {
	return a.Do(ctx, s, func(api *client.Client) (err error) {
		password := ""
		if a.Type == "USERPASS" {
			if password, err = a.ReadNew(s); err != nil {
				return cli.WithCode(cli.ExitUsage, err)
			}
		}
		err = api.AddIdentity(ctx, a.Name, client.Identity{Identity: a.Identity, Type: a.Type, Email: a.Email}, password)
		return s.ConfirmSuccess(err, "%s can log in to %s", a.Identity, a.Name)
	})
}

type deleteIdentityCmd struct {
	cli.Caller `embed:""`
	Type       string `env:"-" default:"USERPASS" enum:"USERPASS,X509,OIDC" help:"USERPASS for a user name, X509 for the subject of a certificate, or OIDC."`
	Name       string `arg:"" name:"account" help:"The account." predictor:"account"`
	Identity   string `arg:"" help:"The identity, as dapple account show prints it."`
}

// Run removes the identity from the account, unless no one could log in as root afterwards.
func (d *deleteIdentityCmd) Run(ctx context.Context, s *cli.Streams) error {
	return d.Do(ctx, s, func(api *client.Client) error {
		if d.Name == "root" {
			identities, err := collectIfPermitted(api.Identities(ctx, d.Name))
			if err != nil {
				return err
			}
			if len(identities) == 1 && identities[0].Identity == d.Identity {
				return cli.UsageError("%s is the only identity of root; add another one first: dapple account identity root USER", d.Identity)
			}
		}
		err := api.DeleteIdentity(ctx, d.Name, client.Identity{Identity: d.Identity, Type: d.Type})
		return s.ConfirmSuccess(err, "%s can no longer log in to %s", d.Identity, d.Name)
	})
}
