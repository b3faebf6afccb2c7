package cataloguecmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

type rseProtocolsCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	RSE        string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// Run lists the RSE's protocols.
func (l *rseProtocolsCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		rse, err := api.GetRSE(ctx, l.RSE)
		if err != nil {
			return err
		}
		return cli.PrintList(s, &l.Format, cli.Each(rse.Protocols),
			cli.Col("ADDRESS", addressOf),
			cli.Col("READ", func(p *client.Protocol) string { return formatPriorities(p.LAN.Read, p.WAN.Read) }),
			cli.Col("WRITE", func(p *client.Protocol) string { return formatPriorities(p.LAN.Write, p.WAN.Write) }),
			cli.Col("DELETE", func(p *client.Protocol) string { return formatPriorities(p.LAN.Delete, p.WAN.Delete) }),
		)
	})
}

// formatPriorities formats the LAN and WAN priorities of an operation.
func formatPriorities(lan, wan int) string {
	if lan == wan {
		return strconv.Itoa(lan)
	}
	return fmt.Sprintf("%d (WAN %d)", lan, wan)
}

type rseSetProtocolCmd struct {
	cli.Caller `embed:""`
	Read       *int      `env:"-" help:"Priority for reading: 1 is tried first, 0 is off." placeholder:"N"`
	Write      *int      `env:"-" help:"Priority for writing." placeholder:"N"`
	Delete     *int      `env:"-" help:"Priority for deleting." placeholder:"N"`
	Only       cli.Upper `env:"-" enum:"LAN,WAN," default:"" help:"Change the priorities only for access from the RSE's site (LAN), or only from elsewhere (WAN)." placeholder:"DOMAIN"`
	Impl       string    `env:"-" help:"The Python class with which Rucio's clients use the protocol, such as rucio.rse.protocols.webdav.Default. The default for a new protocol is Rucio's class for gfal." placeholder:"CLASS"`
	RSE        string    `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Address    string    `arg:"" help:"SCHEME://HOST:PORT/PREFIX, or the path of a local folder."`
}

// Run adds the protocol, or changes the one with the same scheme, host and port.
func (c *rseSetProtocolCmd) Run(ctx context.Context, s *cli.Streams) error {
	parse := locations.ParseAddress
	if strings.HasPrefix(c.Address, "/") || strings.HasPrefix(c.Address, ".") {
		parse = locations.FolderProtocol
	}
	wanted, err := parse(c.Address)
	if err != nil {
		return cli.UsageError("%w", err)
	}
	warnOfMissingBucket(s, wanted)
	if parts := strings.Split(c.Impl, "."); c.Impl != "" && (len(parts) < 2 || slices.Contains(parts, "")) {
		return cli.UsageError("--impl %q is not MODULE.CLASS, such as rucio.rse.protocols.webdav.Default", c.Impl)
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		known, err := findProtocol(ctx, api, c.RSE, wanted)
		if err != nil {
			return err
		}
		if known != nil {
			wanted.Hostname, wanted.Impl, wanted.LAN, wanted.WAN = known.Hostname, known.Impl, known.LAN, known.WAN
		}
		wanted.Impl = cmp.Or(c.Impl, wanted.Impl)
		if c.Only != "WAN" {
			c.setPriorities(&wanted.LAN)
		}
		if c.Only != "LAN" {
			c.setPriorities(&wanted.WAN)
		}
		if known != nil {
			return s.ConfirmSuccess(api.UpdateProtocol(ctx, c.RSE, wanted), "changed %s of %s", addressOf(&wanted), c.RSE)
		}
		return s.ConfirmSuccess(api.AddProtocol(ctx, c.RSE, wanted), "added %s to %s", addressOf(&wanted), c.RSE)
	})
}

func (c *rseSetProtocolCmd) setPriorities(p *client.Priorities) {
	for _, one := range []struct{ from, to *int }{{c.Read, &p.Read}, {c.Write, &p.Write}, {c.Delete, &p.Delete}} {
		if one.from != nil {
			*one.to = *one.from
		}
	}
}

// findProtocol returns the RSE's protocol that has the same scheme, host and port as like, or nil. For the scheme
// file, an empty host matches localhost.
func findProtocol(ctx context.Context, api *client.Client, rse string, like client.Protocol) (found *client.Protocol, _ error) {
	details, err := api.GetRSE(ctx, rse)
	for i, p := range details.Protocols {
		switch {
		case p.Scheme != like.Scheme || p.Port != like.Port:
		case p.Hostname == like.Hostname:
			return &details.Protocols[i], err
		case strings.EqualFold(p.Hostname, like.Hostname),
			p.Scheme == "file" && strings.EqualFold(cmp.Or(p.Hostname, "localhost"), cmp.Or(like.Hostname, "localhost")):
			found = &details.Protocols[i]
		}
	}
	return found, err
}

type rseDeleteProtocolCmd struct {
	cli.Caller `embed:""`
	RSE        string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Address    string `arg:"" help:"SCHEME://HOST:PORT, with or without the prefix. If you give a prefix, it must match."`
}

// Run deletes the protocol.
func (d *rseDeleteProtocolCmd) Run(ctx context.Context, s *cli.Streams) error {
	protocol, err := parseProtocol(d.Address)
	if err != nil {
		return err
	}
	return d.Do(ctx, s, func(api *client.Client) error {
		if err := d.checkPrefix(ctx, api, protocol); err != nil {
			return err
		}
		return s.ConfirmSuccess(deleteProtocol(ctx, api, d.RSE, protocol), "deleted %s of %s", d.Address, d.RSE)
	})
}

// checkPrefix refuses to delete a protocol if the URL that the user gave has another path prefix than the RSE's
// protocol. The API ignores the prefix, and would delete the protocol anyway.
func (d *rseDeleteProtocolCmd) checkPrefix(ctx context.Context, api *client.Client, given client.Protocol) error {
	prefix := strings.Trim(given.Prefix, "/")
	if prefix == "" {
		return nil
	}
	known, err := findProtocol(ctx, api, d.RSE, given)
	if err != nil || known == nil || strings.Trim(known.Prefix, "/") == prefix || addressOf(known) == d.Address {
		return err
	}
	return cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s has no protocol %s: its address is %s; to delete that protocol, leave out the prefix",
		d.RSE, d.Address, addressOf(known)))
}

// deleteProtocol deletes one protocol. The API can delete a protocol without a host only together
// with all protocols of its scheme, so deleteProtocol refuses if there are others.
func deleteProtocol(ctx context.Context, api *client.Client, rse string, p client.Protocol) error {
	if p.Hostname != "" {
		return api.DeleteProtocol(ctx, rse, p)
	}
	details, err := api.GetRSE(ctx, rse)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(details.Protocols, func(o client.Protocol) bool { return o.Scheme == p.Scheme && (o.Hostname != "" || o.Port != p.Port) }) {
		return cli.UsageError("a protocol without a host can be deleted only after the other %s protocols of %s", p.Scheme, rse)
	}
	return api.Call(ctx, http.MethodDelete, []string{"rses", rse, "protocols", p.Scheme}, nil, nil)
}

// parseProtocol parses a protocol address. The protocol allows reads, writes and deletions from both LAN
// and WAN.
func parseProtocol(address string) (client.Protocol, error) {
	p, err := locations.ParseAddress(address)
	if err != nil {
		return p, cli.UsageError("%w", err)
	}
	return p, nil
}

// warnOfMissingBucket warns of an address such as s3://BUCKET, which is the form that backups and other S3 tools take.
func warnOfMissingBucket(s *cli.Streams, protocols ...client.Protocol) {
	for _, p := range protocols {
		if (p.Scheme == "s3" || p.Scheme == "s3s") && strings.Trim(p.Prefix, "/") == "" {
			s.PrintWarnings([]string{fmt.Sprintf("the address names no bucket, because %s is taken as the server: write %s://HOST/BUCKET", p.Hostname, p.Scheme)})
		}
	}
}

// addressOf formats a protocol as the URL that dapple rse add --protocol accepts.
func addressOf(p *client.Protocol) string {
	port := ""
	if p.Port != 0 {
		port = fmt.Sprintf(":%d", p.Port)
	}
	return p.Scheme + "://" + p.Hostname + port + p.WebService + p.Prefix
}

// rseProtocolCmd lists, sets or deletes an RSE's protocols, with the same grammar as account identity and account
// quota: the RSE's name alone lists them, further arguments set one, and --delete deletes one. It delegates to the
// separate commands for each action.
type rseProtocolCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Delete     string    `env:"-" help:"Address of the protocol to delete. If you give a prefix, it must match." placeholder:"ADDRESS"`
	Read       *int      `env:"-" name:"read-priority" help:"Priority for reading: 1 is tried first, 0 is off." placeholder:"N"`
	Write      *int      `env:"-" name:"write-priority" help:"Priority for writing." placeholder:"N"`
	Remove     *int      `env:"-" name:"delete-priority" help:"Priority for deleting." placeholder:"N"`
	Only       cli.Upper `env:"-" enum:"LAN,WAN," default:"" help:"Change the priorities only for access from the RSE's site (LAN), or only from elsewhere (WAN)." placeholder:"DOMAIN"`
	Impl       string    `env:"-" help:"The Python class with which Rucio's clients use the protocol." placeholder:"CLASS"`
	RSE        string    `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Address    string    `arg:"" optional:"" help:"SCHEME://HOST:PORT/PREFIX to add or change. If you give neither this nor --delete, the command shows the protocols."`
}

// Run shows the protocols, or changes one.
func (c *rseProtocolCmd) Run(ctx context.Context, s *cli.Streams) error {
	switch {
	case c.Address != "" && c.Delete != "":
		return cli.UsageError("give an address or --delete, not both; --delete-priority sets the priority for deleting")
	case c.ReadsOldData() && c.Address+c.Delete != "":
		return cli.ErrChangeByOldData
	case c.Address != "":
		return (&rseSetProtocolCmd{Caller: c.Caller, Read: c.Read, Write: c.Write, Delete: c.Remove, Only: c.Only, Impl: c.Impl, RSE: c.RSE, Address: c.Address}).Run(ctx, s)
	case c.Read != nil || c.Write != nil || c.Remove != nil || c.Only != "" || c.Impl != "":
		return cli.UsageError("give the address of the protocol to change")
	case c.Delete != "":
		return (&rseDeleteProtocolCmd{Caller: c.Caller, RSE: c.RSE, Address: c.Delete}).Run(ctx, s)
	}
	return (&rseProtocolsCmd{Viewer: c.Viewer, Format: c.Format, RSE: c.RSE}).Run(ctx, s)
}

// addLocation handles the short form of "dapple rse add", which gives a path or URL instead of --protocol.
func (a *rseAddCmd) addLocation(ctx context.Context, s *cli.Streams) error {
	if len(a.Protocol) > 0 || a.NonDeterministic || a.Volatile || a.Type != "DISK" {
		return cli.UsageError("a path or URL does not go with --protocol, --type, --non-deterministic or --volatile: "+
			"give the address with --protocol, as in: %s",
			shell.Command("dapple rse add %s --non-deterministic --protocol file:///path/to/folder", a.RSE))
	}
	protocol, err := locations.Parse(*a.Location)
	if err != nil {
		return cli.UsageError("%w", err)
	}
	warnOfMissingBucket(s, protocol)
	return a.Do(ctx, s, func(api *client.Client) error {
		if err := locations.Add(ctx, api, a.RSE, protocol, func(text string) { fmt.Fprintln(s.Err, text) }); err != nil {
			return a.suggestName(err)
		}
		if err := a.setKeeping(ctx, s, api); err != nil {
			return err
		}
		if !a.JSON {
			return nil
		}
		return a.printRSE(ctx, s, api)
	})
}
