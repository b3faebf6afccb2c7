package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// The commands for a part of an RSE or an account, such as a protocol or a quota, share one grammar: the
// owner's name alone lists the parts, further arguments set one, and --delete deletes one. The commands in
// this file delegate to those of earlier releases.

type rseProtocolCmd struct {
	Session `embed:""`
	Format  `embed:""`
	Delete  string `env:"-" help:"Address of the protocol to delete. If you give a prefix, it must match." placeholder:"ADDRESS"`
	Read    *int   `env:"-" name:"read-priority" help:"Priority for reading: 1 is tried first, 0 is off." placeholder:"N"`
	Write   *int   `env:"-" name:"write-priority" help:"Priority for writing." placeholder:"N"`
	Remove  *int   `env:"-" name:"delete-priority" help:"Priority for deleting." placeholder:"N"`
	Only    upper  `env:"-" enum:"LAN,WAN," default:"" help:"Change the priorities only for access from the RSE's site (LAN), or only from elsewhere (WAN)." placeholder:"DOMAIN"`
	Impl    string `env:"-" help:"The Python class with which Rucio's clients use the protocol." placeholder:"CLASS"`
	RSE     string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Address string `arg:"" optional:"" help:"SCHEME://HOST:PORT/PREFIX to add or change. If you give neither this nor --delete, the command shows the protocols."`
}

// Run shows the protocols, or changes one.
func (c *rseProtocolCmd) Run(ctx context.Context, s *Streams) error {
	switch {
	case c.Address != "" && c.Delete != "":
		return usageError("give an address or --delete, not both; --delete-priority sets the priority for deleting")
	case c.Address != "":
		return (&rseSetProtocolCmd{Session: c.Session, Read: c.Read, Write: c.Write, Delete: c.Remove, Only: c.Only, Impl: c.Impl, RSE: c.RSE, Address: c.Address}).Run(ctx, s)
	case c.Read != nil || c.Write != nil || c.Remove != nil || c.Only != "" || c.Impl != "":
		return usageError("give the address of the protocol to change")
	case c.Delete != "":
		return (&rseDeleteProtocolCmd{Session: c.Session, RSE: c.RSE, Address: c.Delete}).Run(ctx, s)
	}
	return (&rseProtocolsCmd{Session: c.Session, Format: c.Format, RSE: c.RSE}).Run(ctx, s)
}

type accountIdentityCmd struct {
	Session         `embed:""`
	Format          `embed:""`
	Delete          string `env:"-" help:"Identity to delete." placeholder:"IDENTITY"`
	Type            upper  `env:"-" default:"" enum:"USERPASS,X509,OIDC," help:"USERPASS for a user name with a password, X509 for the subject of a certificate, or OIDC. By default, the command adds or deletes USERPASS, and lists all types." placeholder:"TYPE"`
	Email           string `env:"-" help:"Address of the person." placeholder:"ADDRESS"`
	NewPasswordFile string `env:"-" help:"File with the new password; by default the command asks on the terminal." placeholder:"FILE"`
	Name            string `arg:"" name:"account" help:"The account." predictor:"account"`
	Identity        string `arg:"" optional:"" help:"User name or subject to add. If you give neither this nor --delete, the command shows the identities."`
}

// Run shows the identities, or adds or deletes one.
func (c *accountIdentityCmd) Run(ctx context.Context, s *Streams) error {
	kind := cmp.Or(string(c.Type), "USERPASS")
	switch {
	case c.Identity != "" && c.Delete != "":
		return usageError("give an identity or --delete, not both")
	case c.NewPasswordFile != "" && kind != "USERPASS":
		return usageError("--type %s has no password: leave out --new-password-file", kind)
	case c.Identity != "":
		return (&addIdentityCmd{Session: c.Session, NewPassword: NewPassword{c.NewPasswordFile}, Type: kind, Email: c.Email, Name: c.Name, Identity: c.Identity}).Run(ctx, s)
	case c.Email != "" || c.NewPasswordFile != "":
		return usageError("give the identity to add")
	case c.Delete != "":
		return (&deleteIdentityCmd{Session: c.Session, Type: kind, Name: c.Name, Identity: c.Delete}).Run(ctx, s)
	}
	return c.Do(s, func(api *client.Client) error {
		all, err := client.Collect(api.Identities(ctx, c.Name))
		if err != nil {
			return err
		}
		all = slices.DeleteFunc(all, func(i client.Identity) bool { return c.Type != "" && i.Type != kind })
		return PrintList(s, &c.Format, Each(all),
			Col("IDENTITY", func(i *client.Identity) string { return i.Identity }),
			Col("TYPE", func(i *client.Identity) string { return i.Type }),
			Col("EMAIL", func(i *client.Identity) string { return i.Email }),
		)
	})
}

type accountQuotaCmd struct {
	Session `embed:""`
	Format  `embed:""`
	Delete  []string `env:"-" help:"RSEs whose quota to delete. Without a quota, the account can have no rules there." placeholder:"RSE"`
	Name    string   `arg:"" name:"account" help:"The account." predictor:"account"`
	Set     []string `arg:"" optional:"" name:"rse=bytes" help:"Quotas to set, such as DISK=20TB or DISK=unlimited. If you give neither this nor --delete, the command shows the quotas."`
}

// Run shows the quotas, or changes some.
func (c *accountQuotaCmd) Run(ctx context.Context, s *Streams) error {
	var changes [][2]string
	for _, rse := range c.Delete {
		changes = append(changes, [2]string{rse, "none"})
	}
	for _, set := range c.Set {
		rse, size, found := strings.Cut(set, "=")
		if !found || rse == "" {
			return usageError("%q is not RSE=BYTES, such as DISK=20TB", set)
		}
		if _, _, err := parseQuota(size); err != nil {
			return err
		}
		changes = append(changes, [2]string{rse, size})
	}
	if changes == nil {
		return (&usageCmd{Session: c.Session, Format: c.Format, Name: c.Name}).Run(ctx, s)
	}
	return c.Do(s, func(api *client.Client) error {
		for _, change := range changes {
			if err := setQuota(ctx, s, api, c.Name, change[0], change[1]); err != nil {
				return err
			}
		}
		return nil
	})
}
