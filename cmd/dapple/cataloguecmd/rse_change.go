package cataloguecmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/textfile"
)

type rseAddCmd struct {
	cli.Caller       `embed:""`
	Type             string   `env:"-" default:"DISK" enum:"DISK,TAPE" help:"DISK or TAPE."`
	NonDeterministic bool     `env:"-" help:"Files keep the path with which they are registered. By default, the path is computed from the file's name."`
	Volatile         bool     `env:"-" help:"The RSE may delete files by itself, as a cache does."`
	KeepLastCopies   bool     `env:"-" xor:"keep" help:"Keep even the last copy of a deleted file in the trash until you empty it. By default, only the last copies of files that no user has deleted stay (docs/reference/copies.md#the-guarantee)."`
	NoKeepLastCopies bool     `env:"-" xor:"keep" help:"Let movers destroy last copies, as scratch space and caches need."`
	Protocol         []string `env:"-" sep:"none" help:"Where clients reach the RSE. Without it, files there have no PFN." placeholder:"SCHEME://HOST:PORT/PREFIX"`
	JSON             bool     `name:"json" env:"-" help:"Print the RSE as JSON."`
	RSE              string   `arg:"" name:"rse" help:"Name of the new RSE."`
	Location         *string  `arg:"" optional:"" name:"path-or-url" help:"A local folder or the URL of a server. Copies there get the path SCOPE/NAME, and your account gets an unlimited quota at the RSE."`
}

// Run adds the RSE and then its protocols.
func (a *rseAddCmd) Run(ctx context.Context, s *cli.Streams) error {
	if a.KeepLastCopies && a.Volatile {
		return cli.UsageError("--keep-last-copies does not go with --volatile, because such an RSE deletes files by itself")
	}
	if a.Location != nil {
		return a.addLocation(ctx, s)
	}
	protocols := make([]client.Protocol, len(a.Protocol))
	for i, address := range a.Protocol {
		var err error
		if protocols[i], err = parseProtocol(address); err != nil {
			return err
		}
		if slices.Contains(protocols[:i], protocols[i]) {
			return cli.UsageError("--protocol %s is given twice", address)
		}
	}
	warnOfMissingBucket(s, protocols...)
	deterministic := !a.NonDeterministic
	return a.Do(ctx, s, func(api *client.Client) error {
		err := api.AddRSE(ctx, a.RSE, client.RSESettings{Type: a.Type, Deterministic: &deterministic, Volatile: &a.Volatile})
		if err != nil {
			return err
		}
		if err := a.setKeeping(ctx, s, api); err != nil {
			return err
		}
		for i, protocol := range protocols {
			if err := api.AddProtocol(ctx, a.RSE, protocol); err != nil {
				return fmt.Errorf("%s was added, but not its protocol %s: %w", a.RSE, a.Protocol[i], err)
			}
		}
		if a.JSON {
			return a.printRSE(ctx, s, api)
		}
		if len(protocols) == 0 {
			return s.ConfirmSuccess(nil, "added the RSE %s; to tell clients how to reach it: %s",
				a.RSE, shell.Command("dapple rse protocol %s ADDRESS", a.RSE))
		}
		return s.ConfirmSuccess(nil, "added the RSE %s", a.RSE)
	})
}

var plainRSEName = regexp.MustCompile(`^[A-Z0-9]+([_-][A-Z0-9]+)*$`)

// suggestName adds a "did you mean" command to the error for an invalid RSE name.
func (a *rseAddCmd) suggestName(err error) error {
	answered, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	if _, invalid := command.ParseMismatch(answered.Message); !invalid {
		return err
	}
	name, location := strings.ToUpper(a.RSE), *a.Location
	if plainRSEName.MatchString(location) || !plainRSEName.MatchString(name) {
		name, location = strings.ToUpper(location), a.RSE
	}
	if !plainRSEName.MatchString(name) || name == a.RSE {
		return err
	}
	meant := shell.Command("dapple rse add %s %s", name, location)
	switch {
	case a.KeepLastCopies:
		meant += " --keep-last-copies"
	case a.NoKeepLastCopies:
		meant += " --no-keep-last-copies"
	}
	return cli.Reword(err, fmt.Sprintf("%s; did you mean: %s", cli.ExplainError(err), meant))
}

func (a *rseAddCmd) printRSE(ctx context.Context, s *cli.Streams, api *client.Client) error {
	added, err := api.GetRSE(ctx, a.RSE)
	if err != nil {
		return err
	}
	return cli.PrintItem(s, &cli.Format{JSON: true}, added)
}

type rseAttributeCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Delete     []string      `env:"-" help:"Keys to delete." placeholder:"KEY"`
	RSE        string        `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Set        []cli.Setting `arg:"" optional:"" name:"key=value" help:"Attributes to set. If you give neither this nor --delete, the command shows the attributes."`
}

// Run changes the attributes, or shows them.
func (a *rseAttributeCmd) Run(ctx context.Context, s *cli.Streams) error {
	return a.ViewOrChange(ctx, s, len(a.Set)+len(a.Delete) > 0, func(api *client.Client) error {
		if len(a.Set)+len(a.Delete) == 0 {
			all, err := api.RSEAttributes(ctx, a.RSE)
			if err != nil {
				return err
			}
			defer s.PrintWarnings(rseattr.Notes(all))
			return cli.PrintItem(s, &a.Format, all, valueFields(all)...)
		}
		if a.changesKeeping() {
			defer watchProtection(ctx, s, api, a.RSE)()
		}
		for _, key := range a.Delete {
			if err := api.DeleteRSEAttribute(ctx, a.RSE, key); err != nil {
				return err
			}
		}
		for _, set := range a.Set {
			if err := api.SetRSEAttribute(ctx, a.RSE, set.Key, set.Value); err != nil {
				return err
			}
			s.PrintWarnings(rseattr.Notes(map[string]any{set.Key: set.Value}))
			if wanted := client.AttributeKeepLastCopies; set.Key != wanted && strings.ReplaceAll(strings.ToLower(set.Key), "-", "_") == wanted {
				s.PrintWarnings([]string{"the attribute " + set.Key + " has no effect: write " + wanted})
			}
		}
		return s.ConfirmSuccess(nil, "changed the attributes of %s", a.RSE)
	})
}

type rseUpdateCmd struct {
	cli.Caller `embed:""`
	Read       *bool  `env:"-" negatable:"" help:"Let clients read files there."`
	Write      *bool  `env:"-" negatable:"" help:"Let clients and rules write files there."`
	Delete     *bool  `env:"-" negatable:"" help:"Let files be deleted there."`
	RSE        string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// Run opens or closes the RSE for reading, writing and deleting.
func (u *rseUpdateCmd) Run(ctx context.Context, s *cli.Streams) error {
	update := client.RSEUpdate{Readable: u.Read, Writable: u.Write, Deletable: u.Delete}
	if update == (client.RSEUpdate{}) {
		return cli.UsageError("nothing to change: give --read, --write or --delete, or one of them with --no-, such as --no-write")
	}
	return u.Do(ctx, s, func(api *client.Client) error {
		if err := api.UpdateRSE(ctx, u.RSE, update); err != nil {
			return err
		}
		if !cli.IsTerminal(s.Err) {
			return nil
		}

		changed, err := api.GetRSE(ctx, u.RSE)
		return s.ConfirmSuccess(err, "%s is available for %s", u.RSE, availableFor(&changed.RSE))
	})
}

type rseLimitCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Delete     []string    `env:"-" help:"Names of limits to delete." placeholder:"NAME"`
	RSE        string      `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Set        []sizeLimit `arg:"" optional:"" name:"name=bytes" help:"Limits to set, such as MinFreeSpace=10TB. If you give neither this nor --delete, the command shows the limits."`
}

// sizeLimit is an argument NAME=BYTES.
type sizeLimit struct {
	name  string
	bytes cli.ByteSize
}

// UnmarshalText parses a command-line argument of the form NAME=BYTES.
func (l *sizeLimit) UnmarshalText(text []byte) error {
	name, bytes, found := strings.Cut(string(text), "=")
	if !found || name == "" {
		return fmt.Errorf("%q is not NAME=BYTES", text)
	}
	l.name = name
	return l.bytes.UnmarshalText([]byte(bytes))
}

// Run changes the limits, or shows them.
func (l *rseLimitCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.ViewOrChange(ctx, s, len(l.Set)+len(l.Delete) > 0, func(api *client.Client) error {
		if len(l.Set)+len(l.Delete) == 0 {
			limits, err := api.RSELimits(ctx, l.RSE)
			if err != nil {
				return err
			}
			return cli.PrintItem(s, &l.Format, limits, limitFields(limits)...)
		}
		for _, name := range l.Delete {
			if err := api.DeleteRSELimit(ctx, l.RSE, name); err != nil {
				return err
			}
		}
		stored := ""
		for _, set := range l.Set {
			stored += "; " + set.name + " is " + set.bytes.String()
			if err := api.SetRSELimit(ctx, l.RSE, set.name, int64(set.bytes)); err != nil {
				return err
			}
		}
		return s.ConfirmSuccess(nil, "changed the limits of %s%s", l.RSE, stored)
	})
}

// limitFields returns the limits of an RSE in the order of their names.
func limitFields(limits map[string]int64) (fields []cli.Field) {
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		fields = append(fields, cli.NewField(name, humanize.Bytes(uint64(max(limits[name], 0)))))
	}
	return fields
}

type rseImportCmd struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
	DryRun     bool   `env:"-" help:"Show what would change, and change nothing."`
	File       string `arg:"" help:"File written by dapple rse export or rucio-admin data export; - is the standard input."`
}

// Run imports a document that describes RSEs or, with --dry-run, lists the changes that it would make.
func (i *rseImportCmd) Run(ctx context.Context, s *cli.Streams) error {
	document, err := readDocument(i.File)
	if err != nil {
		return err
	}
	return i.Do(ctx, s, func(api *client.Client) error {
		s.PrintWarnings(rseattr.DocumentNotes(document))
		if !i.DryRun {
			return s.ConfirmSuccess(api.ImportData(ctx, document), "imported %s", i.File)
		}
		planned, err := api.PlanImport(ctx, document)
		if err != nil {
			return err
		}
		return cli.PrintList(s, &i.Format, cli.Each(planned),
			cli.Col("WHAT", func(c *client.Change) string { return c.RSE + c.Name }),
			cli.Col("CHANGE", func(c *client.Change) string {
				if c.Type == "" {
					return "new"
				}
				return c.Type + " " + c.Key
			}),
			cli.Col("FROM", func(c *client.Change) string { return c.Old }),
			cli.Col("TO", func(c *client.Change) string { return string(c.Value) }),
		)
	})
}

func readDocument(file string) (json.RawMessage, error) {
	var document []byte
	var err error
	if file == "-" {
		document, err = io.ReadAll(os.Stdin)
	} else {
		document, err = os.ReadFile(file)
	}
	if err != nil {
		return nil, err
	}
	document = textfile.Decode(document)
	if err := textfile.CheckEncoding(document); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if wrong, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(document, new(json.RawMessage))); ok {
		return nil, fmt.Errorf("%s is not a JSON document: line %d: %w", file, 1+bytes.Count(document[:wrong.Offset], []byte("\n")), wrong)
	}
	return document, nil
}

type rseDeleteCmd struct {
	cli.Caller `embed:""`
	RSE        string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// hasReplicas reports whether the catalogue is known to count replicas at the RSE.
func (d *rseDeleteCmd) hasReplicas(ctx context.Context, api *client.Client) bool {
	usage, _ := client.Collect(api.RSEUsage(ctx, d.RSE))
	return slices.ContainsFunc(usage, func(u client.Usage) bool { return u.Source == "rucio" && u.Files != nil && *u.Files > 0 })
}

// deleteInParts repeats the request while it shrinks the RSE's trash, of which one request forgets only a part.
func (d *rseDeleteCmd) deleteInParts(ctx context.Context, api *client.Client, before *client.TrashUsage) error {
	for {
		refusal := api.DeleteRSE(ctx, d.RSE)
		if refusal == nil || before == nil {
			return refusal
		}

		after, _ := api.TrashUsageAt(ctx, d.RSE) // the refusal says more than this error
		if after == nil || after.Files >= before.Files {
			return refusal
		}
		before = after
	}
}

// Run deletes the RSE.
func (d *rseDeleteCmd) Run(ctx context.Context, s *cli.Streams) error {
	return d.Do(ctx, s, func(api *client.Client) error {
		// Read the size of the RSE's trash while the RSE still exists. usage is nil if the server has no trash.
		usage, err := api.TrashUsageAt(ctx, d.RSE)
		if err != nil && !errors.Is(err, client.ErrNotFound) {
			return err
		}
		err = d.deleteInParts(ctx, api, usage)
		if answer, ok := errors.AsType[*client.Error](err); ok && answer.Class == "RSEOperationNotSupported" && d.hasReplicas(ctx, api) {
			fmt.Fprintf(s.Err, "to delete the replicas that no rule needs, run: %s\n", shell.Command("dapple mover --once --greedy --rses %s", d.RSE))
			fmt.Fprintln(s.Err, "if the RSE is a folder on this host, add --named-folders")
		}
		if err == nil && usage != nil && usage.Files > 0 {
			fmt.Fprintf(s.Err, "%d deleted files stay in the folder .dapple-trash on the storage of %s, and no mover purges them\n", usage.Files, d.RSE)
		}
		return s.ConfirmSuccess(err, "deleted the RSE %s", d.RSE)
	})
}
