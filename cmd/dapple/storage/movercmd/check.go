package movercmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/storagecheck"
)

// shownItems is the maximum number of files or rows that a check names for one problem. The rest are only counted.
const shownItems = 100

// Check compares the storage of an RSE with the catalogue.
type Check struct {
	RSE         string   `name:"rse" required:"" help:"RSE to check."`
	StorageDump string   `help:"File with the paths that the storage holds: one per line, a table with a header, SynCat XML, or the output of md5sum, rclone lsjson and other tools. It may be packed with gzip, bzip2 or zstd." placeholder:"FILE"`
	Storage     string   `help:"URL of the RSE's folder to list: file://, https://, davs:// or s3://BUCKET/PREFIX; by default, a protocol of the RSE. With --storage-dump, the check does not list the storage, and uses it only to confirm findings." placeholder:"URL"`
	BeforeDump  string   `help:"Replica dump from before the storage was listed." placeholder:"FILE"`
	AfterDump   string   `help:"Replica dump from after the storage was listed." placeholder:"FILE"`
	ListedAt    pastTime `help:"When the listing of --storage-dump began, such as 2026-01-31T06:00:00Z. Replaces --before-dump and --after-dump: the check reads the live catalogue, and skips replicas that changed since then." placeholder:"TIME"`
	Prefix      []string `help:"Folder of the RSE in the listing; by default the prefixes of its protocols." placeholder:"PATH"`
	Column      []string `env:"-" sep:"none" help:"What a column or JSON key of --storage-dump means, such as uri=url. TITLE= ignores the column, and TITLE#6 means only the sixth column. Repeat the flag for each column." placeholder:"TITLE=MEANING"`
	StrictRows  bool     `name:"strict" env:"-" default:"true" negatable:"" help:"Refuse the doubtful rows of --storage-dump, and exit with code 1. Their files are never lost. With --no-strict, the check uses what it can of such a row, and warns."`
	Output      string   `help:"The results are in PATH.lost and PATH.dark; by default PATH is the name of the RSE." placeholder:"PATH"`
	JSON        bool     `name:"json" help:"Print the summary as JSON."`
	Strict      *bool    `name:"fail-on-findings" negatable:"" help:"Exit with code 21 if a file is missing or dark, or if its listed size or checksum differs from the catalogue. This is the default, except for dark files in a catalogued folder."`

	DeclareLost    bool               `help:"Declare replicas bad if the storage confirms that their files are missing."`
	Reason         string             `default:"${reason_missing}" help:"Reason to record for the replicas that are declared bad."`
	QuarantineDark bool               `help:"Quarantine the dark files (those unknown to the catalogue), if the storage confirms that they exist."`
	MaxLost        storagecheck.Limit `default:"1%" help:"Declare no replica bad if more files than this are missing: a number, or a share of the replicas at the RSE."`
	MaxDark        storagecheck.Limit `default:"1%" help:"Quarantine nothing if more files than this are dark: a number, or a share of the replicas at the RSE."`
	MinAge         cli.Duration       `default:"24h" help:"With --storage, files younger than this are never dark, because a client may be about to register them."`

	Undo     string `help:"Undo a wrong --declare-lost instead of checking: make the replicas in this list of missing files available again." placeholder:"FILE"`
	Datasets string `help:"With --undo, attach the lost files to their former datasets again, as recorded in this earlier dump." placeholder:"FILE"`

	Caller cli.Caller         `embed:""`
	Access storageflags.Flags `embed:"" prefix:"storage-"`
	Store  storage.S3         `embed:""`

	// scheduled is set if a mover runs the check. The mover deletes the lists of lost and dark
	// files afterwards.
	scheduled bool
	// web is the result of openAccess, or the access of the mover that runs the check.
	web *storage.WebAccess
}

// pastTime is a command-line argument for a time in the past.
type pastTime struct{ time.Time }

// UnmarshalText reads the argument for kong.
func (p *pastTime) UnmarshalText(text []byte) (err error) {
	switch p.Time, err = units.ParseTimeAt(string(text), time.Local); {
	case err != nil:
		return err
	case p.After(time.Now()):
		return fmt.Errorf("%s is in the future", text)
	}
	return nil
}

// checkResult is the result of dapple check, as --json prints it.
type checkResult struct {
	RSE string `json:"rse"`
	storagecheck.Summary
	LostFile    string `json:"lost_file"`
	DarkFile    string `json:"dark_file"`
	Declared    int64  `json:"declared"`
	Quarantined int64  `json:"quarantined"`
	// Warnings are also printed to standard error.
	Warnings []string `json:"warnings,omitempty"`

	// compared says how many files were compared in which way. It is printed only to standard error.
	compared  string
	witnesses storagecheck.Witnesses
	// suspects is set if the check reports the lost files as suspicious.
	suspects bool
	// inPlace is set if the RSE is a person's folder, whose files dapple add has registered where they are.
	inPlace bool
}

// addWarning prints a warning, and keeps it for the JSON output.
func (r *checkResult) addWarning(w io.Writer, format string, args ...any) {
	line := cli.MaskControls(fmt.Sprintf(format, args...))
	r.Warnings = append(r.Warnings, strings.TrimPrefix(line, "warning: "))
	fmt.Fprintln(w, line)
}

// warnOfSummary prints warnings about counts that make the result of a storage check doubtful, such as all replicas
// looking lost.
func (r *checkResult) warnOfSummary(w io.Writer) {
	if r.Lost > 0 && r.Lost == r.Replicas || r.Dark > 0 && r.Dark == r.Listed {
		r.addWarning(w, "warning: all replicas look lost, or all files dark: make sure that the listing and the dumps are complete and of this RSE, and that --storage or --prefix names its folder")
	}
	if r.Uncompared > 0 {
		r.addWarning(w, "warning: the checksums or sizes of %d listed files were not used: the catalogue has no checksum of that kind, or the listed value is rounded or unreadable", r.Uncompared)
	}
	if r.Pathless > 0 {
		r.addWarning(w, "warning: %d replicas have no path in the catalogue or its dump, so their files look dark", r.Pathless)
	}
}

// Run writes the lists of lost files (catalogued, but not on the storage) and dark files (on the storage, but not
// catalogued). If the flags ask for it, Run declares the former bad and quarantines the latter.
func (k *Check) Run(ctx context.Context, s *cli.Streams) error {
	if k.Undo != "" {
		return k.undoLost(ctx, s)
	}
	tree, err := k.openTree()
	if err != nil {
		return cli.WithCode(cli.ExitUsage, err)
	}
	return k.Caller.Do(ctx, s, func(c *client.Client) error {
		if err := c.RefuseConfined(ctx, "dapple check"); err != nil {
			return err
		}
		needsStorage := k.StorageDump == "" || k.DeclareLost || k.QuarantineDark
		if tree.Exists == nil && needsStorage {
			own, err := k.openProtocols(ctx, c)
			if err != nil {
				return err
			}
			tree.Exists, tree.Size, tree.List = own.Exists, own.Size, own.List
		}
		result, err := k.checkStorage(ctx, s, c, tree)
		if err != nil {
			return err
		}
		return k.judgeFindings(&result)
	})
}

// countFaultyDark returns the number of dark files that are a fault. A person's folder may have files that dapple add
// has left out on purpose, or will add at its next run. So they are a fault only if the user says so.
func (k *Check) countFaultyDark(r *checkResult) int64 {
	if r.inPlace && k.Strict == nil {
		return 0
	}
	return r.Dark
}

// judgeFindings returns the error of a check that has found faults, or nil.
func (k *Check) judgeFindings(r *checkResult) error {
	switch {
	case k.Strict != nil && !*k.Strict:
		return nil
	case r.Lost+k.countFaultyDark(r) > 0:
		return cli.WithCode(cli.ExitFindings, fmt.Errorf("%d files are lost and %d are dark at %s", r.Lost, r.Dark, r.RSE))
	case r.Differing > 0:
		return cli.WithCode(cli.ExitFindings, fmt.Errorf("%d files at %s differ from the catalogue", r.Differing, r.RSE))
	}
	return nil
}

// checkStorage compares a storage with the catalogue, and acts on the result.
func (k *Check) checkStorage(ctx context.Context, s *cli.Streams, c *client.Client, tree *storage.Tree) (result checkResult, err error) {
	if result.suspects, err = k.checkIdentity(ctx, c, tree); err != nil {
		return result, err
	}
	attributes, err := c.RSEAttributes(ctx, k.RSE)
	if err != nil {
		return result, err
	}
	result.RSE, result.inPlace = k.RSE, attributes[rseattr.InPlace] == true
	result.LostFile, result.DarkFile = k.listPaths()
	doubts := unconfirmedLosses{warn: func(format string, args ...any) { result.addWarning(s.Err, format, args...) }}
	if result.Summary, err = k.writeLists(ctx, s.Err, c, tree, &result, doubts.add); err != nil {
		return result, err
	}
	doubts.warnOfFolders()
	if !k.scheduled { // a mover's check always compares only names
		fmt.Fprintln(s.Err, result.compared)
	}
	if result.Trashed > 0 {
		fmt.Fprintf(s.Err, "%d files are in the trash, and were left out\n", result.Trashed)
	}
	if result.Foreign > 0 {
		fmt.Fprintf(s.Err, "%d files belong to other RSEs with an overlapping prefix, and are not dark\n", result.Foreign)
	}
	if result.inPlace && result.Dark > 0 {
		fmt.Fprintf(s.Err, "%s is a catalogued folder: its dark files are new, or dapple add has left them out\n", k.RSE)
	}
	result.warnOfSummary(s.Err)
	err = k.actOnFindings(ctx, s, c, tree, &result)
	if result.Unknown > 0 {
		err = errors.Join(err, fmt.Errorf("%d files are not listed, and the storage does not say whether it has them: nothing was done about them", result.Unknown))
	}
	if result.Refused > 0 {
		err = errors.Join(err, fmt.Errorf("%d rows of the listing were refused, so their files were not checked: correct them, or pass --no-strict", result.Refused))
	}
	return result, errors.Join(err, k.printResult(s.Out, &result, tree.Exists != nil))
}

// checkIdentity reports whether the check sees the RSE's own, mounted storage, so that the files that it misses become
// suspect. It returns an error if the flags ask for an action, and the storage is away.
func (k *Check) checkIdentity(ctx context.Context, c *client.Client, tree *storage.Tree) (bool, error) {
	acts := k.DeclareLost || k.QuarantineDark
	// A comparison with another folder, such as a mirror, says nothing about the RSE's copies.
	if !acts && (tree.Exists == nil || k.Storage != "" && !locations.IsLocationOf(ctx, c, k.RSE, k.Storage)) {
		return false, nil
	}
	web, err := k.openAccess()
	if err == nil {
		err = locations.CheckNotAway(ctx, c, k.RSE, locations.Servers{Web: web, Hosts: k.Access.Hosts})
	}
	if err != nil && acts {
		return false, fmt.Errorf("nothing was declared bad or quarantined: %w", err)
	}
	return err == nil, nil
}

// openTree returns a Tree with the functions that list and query the storage, and refuses incompatible flags.
// The Tree is empty unless the flags name a storage.
func (k *Check) openTree() (*storage.Tree, error) {
	dumps := k.BeforeDump != "" && k.AfterDump != ""
	switch {
	case k.Datasets != "":
		return nil, errors.New("--datasets goes with --undo")
	case k.StorageDump == "" && len(k.Column) > 0:
		return nil, errors.New("--column goes with --storage-dump")
	case (k.BeforeDump != "") != (k.AfterDump != ""):
		return nil, errors.New("--before-dump and --after-dump go together")
	case k.StorageDump == "" && (dumps || !k.ListedAt.IsZero()):
		return nil, errors.New("--storage lists the storage now, and asks the catalogue before and after: leave out --before-dump, --after-dump and --listed-at")
	case k.StorageDump != "" && dumps == !k.ListedAt.IsZero():
		return nil, errors.New("with --storage-dump, say what the catalogue had at that time: give --before-dump and --after-dump, or --listed-at")
	}
	if k.Storage == "" {
		return &storage.Tree{}, nil
	}
	return k.openStorage(k.Storage)
}

// openAccess loads the credentials for storage servers only once, because a file may be a pipe.
func (k *Check) openAccess() (storage.WebAccess, error) {
	if k.web != nil {
		return *k.web, nil
	}

	web, err := k.Access.Open(cli.ReadSecret)
	if err == nil {
		k.web = &web
	}
	return web, err
}

func (k *Check) openStorage(location string) (*storage.Tree, error) {
	web, err := k.openAccess()
	if err != nil {
		return nil, err
	}
	if filepath.IsAbs(location) {
		location = (&url.URL{Scheme: "file", Path: filepath.ToSlash(location)}).String()
	}
	return storage.OpenTree(location, storage.Access{Web: web, S3: k.Store})
}

// openProtocols opens the RSE's storage through the first protocol that works on this host.
func (k *Check) openProtocols(ctx context.Context, c *client.Client) (*storage.Tree, error) {
	rse, err := c.GetRSE(ctx, k.RSE)
	if err != nil {
		return nil, err
	}
	for _, p := range rse.Protocols {
		if tree, err := k.openProtocol(&p); err == nil {
			return tree, nil
		}
	}
	if k.StorageDump == "" {
		return nil, cli.WithCode(cli.ExitUsage, fmt.Errorf(
			"missing flags: --storage-dump=FILE or --storage=URL, because %s has no protocol by which its storage can be listed here", k.RSE))
	}
	return nil, cli.WithCode(cli.ExitUsage, fmt.Errorf(
		"a listing alone does not prove that a file is lost or dark, and %s has no protocol by which its storage can be asked here: name the storage with --storage, or leave out --declare-lost and --quarantine-dark", k.RSE))
}

// openProtocol opens the storage at the address of a protocol.
func (k *Check) openProtocol(p *client.Protocol) (*storage.Tree, error) {
	if p.Scheme == "s3" {
		return nil, errors.New("the bucket may be part of the host")
	}
	location := url.URL{Scheme: p.Scheme, Host: p.Hostname, Path: path.Clean("/" + p.Prefix)}
	if p.Port != 0 {
		location.Host = net.JoinHostPort(strings.Trim(p.Hostname, "[]"), strconv.Itoa(p.Port))
	}
	return k.openStorage(location.String())
}

func (k *Check) listPaths() (lost, dark string) {
	name := cmp.Or(k.Output, k.RSE)
	return name + ".lost", name + ".dark"
}

// writeLists runs the check and writes the lists of lost and dark files. The lists appear only when
// both are complete.
func (k *Check) writeLists(
	ctx context.Context, terminal io.Writer, c *client.Client, tree *storage.Tree, files *checkResult, doubtful func(string, error),
) (summary storagecheck.Summary, err error) {
	lost, err := dump.Create(files.LostFile)
	if err != nil {
		return summary, err
	}
	dark, err := dump.Create(files.DarkFile)
	if err != nil {
		lost.Discard()
		return summary, err
	}
	var most *storagecheck.Limit
	if k.DeclareLost {
		most = &k.MaxLost
	}
	differing := 0
	differs := func(file client.DIDName, why string) {
		if differing++; differing <= shownItems {
			files.addWarning(terminal, "differs: %s:%s: %s", file.Scope, file.Name, why)
		}
	}
	warn := func(text string) { files.addWarning(terminal, "warning: %s", text) }
	doubtfulRows, verdict := 0, "refused"
	if !k.StrictRows {
		verdict = "warning"
	}
	refused := func(text string) {
		if doubtfulRows++; doubtfulRows <= shownItems {
			files.addWarning(terminal, "%s: %s", verdict, text)
		}
	}
	compared := func(byChecksum, bySize, byName int64) {
		files.compared = fmt.Sprintf("listed files compared: %d by checksum, %d by size only, %d by name only", byChecksum, bySize, byName)
	}
	show, done := cli.StartProgress(terminal)
	summary, err = storagecheck.Run(ctx, storagecheck.Config{
		Client: c, RSE: k.RSE, Listing: tree.List, Exists: tree.Exists, Doubtful: doubtful, Folders: k.Prefix, Before: k.BeforeDump, After: k.AfterDump, ListedAt: k.ListedAt.Time, MinAge: time.Duration(k.MinAge),
		ListingName: k.StorageDump, Columns: k.Column, Lenient: !k.StrictRows, Refused: refused,
		Differs: differs, Warning: warn, Compared: compared, MaxLost: most, Suspect: files.suspects, Witnesses: &files.witnesses, Lost: lost, Dark: dark, Progress: func(step string, files int64) {
			if show != nil {
				show(fmt.Sprintf("%s: %d files", step, files), 0)
			}
		},
	})
	done()
	if summary.Unreported != nil {
		files.addWarning(terminal, "warning: lost files still count as good copies, because they could not be reported: %v", summary.Unreported)
	}
	if err != nil {
		lost.Discard()
		dark.Discard()
		if errors.Is(err, storagecheck.ErrConfig) {
			err = cli.WithCode(cli.ExitUsage, err)
		}
		if errors.Is(err, storagecheck.ErrTooMany) {
			err = fmt.Errorf("nothing was declared bad, and the check has ended early: %w; for the complete lists, leave out --declare-lost; %s --max-lost", err, adviceLimit)
		}
		return summary, err
	}
	return summary, errors.Join(lost.Close(), dark.Close())
}

// actOnFindings declares the lost files bad and quarantines the dark files, if the flags ask for these actions.
func (k *Check) actOnFindings(ctx context.Context, s *cli.Streams, c *client.Client, tree *storage.Tree, result *checkResult) error {
	exists, err := k.exceptMoved(ctx, c, tree, result)
	if err != nil {
		return err
	}
	var lost, dark error
	if k.DeclareLost {
		lost = k.declareLost(ctx, s, c, exists, result)
	}
	keepsDark := k.scheduled && result.inPlace // a person's own files are quarantined only on request
	if k.QuarantineDark && !keepsDark {
		dark = k.quarantineDark(ctx, s, c, exists, result)
	}
	return errors.Join(lost, dark)
}

// exceptMoved returns the function by which the actions confirm their files. If dark files are to be quarantined,
// it confirms no file that may only have been moved.
func (k *Check) exceptMoved(ctx context.Context, c *client.Client, tree *storage.Tree, result *checkResult) (exists storage.Exists, err error) {
	if !k.QuarantineDark || result.Dark == 0 {
		return tree.Exists, nil
	}
	err = readDumpFile(result.LostFile, func(lost io.Reader) error {
		return readDumpFile(result.DarkFile, func(dark io.Reader) error {
			exists, err = storagecheck.ExceptMoved(ctx, c, k.RSE, lost, dark, tree)
			return err
		})
	})
	return exists, err
}

// adviceLimit is the advice that is printed, followed by the flag's name, if a check finds more lost files or more
// dark (uncatalogued) files than a flag such as --max-lost allows.
const adviceLimit = "make sure that the listing is complete and of this RSE before you raise"

func (k *Check) declareLost(ctx context.Context, s *cli.Streams, c *client.Client, exists storage.Exists, result *checkResult) error {
	if err := k.MaxLost.Check(result.Lost, result.Replicas); err != nil {
		return fmt.Errorf("nothing was declared bad: %w; %s --max-lost", err, adviceLimit)
	}
	// At an RSE with the attribute in_place, users' existing files are registered without being moved. There, start
	// the reason for declaring a replica bad with command.ReasonMissing. If the file reappears, that tells movers
	// that it had only gone missing, and that no user has discarded it.
	reason := k.Reason
	if result.inPlace && !command.IsAutomaticReason(reason) {
		reason = command.ReasonMissing + ": " + reason
	}
	return readDumpFile(result.LostFile, func(from io.Reader) (err error) {
		refused := 0
		result.Declared, err = storagecheck.DeclareLost(ctx, c, k.RSE, reason, from, exists, result.witnesses, func(why string) {
			if refused++; refused <= shownItems {
				result.addWarning(s.Err, "not declared: %s", why)
			}
		})
		return err
	})
}

func (k *Check) quarantineDark(ctx context.Context, s *cli.Streams, c *client.Client, exists storage.Exists, result *checkResult) error {
	if err := k.MaxDark.Check(result.Dark, result.Replicas); err != nil {
		return fmt.Errorf("nothing was quarantined: %w; %s --max-dark", err, adviceLimit)
	}
	return readDumpFile(result.DarkFile, func(from io.Reader) (err error) {
		refused := 0
		result.Quarantined, err = storagecheck.QuarantineDark(ctx, c, k.RSE, from, exists, func(path string, why error) {
			if refused++; refused <= shownItems {
				result.addWarning(s.Err, "not quarantined: %q: %s", path, why)
			}
		})
		return err
	})
}

func readDumpFile(name string, do func(from io.Reader) error) error {
	from, err := dump.Open(name)
	if err != nil {
		return err
	}
	defer from.Close()
	return do(from)
}

// unconfirmedLosses collects the catalogued files that are missing from a storage listing, but whose loss a direct
// query of the storage has not confirmed.
type unconfirmedLosses struct {
	warn    func(format string, args ...any)
	unknown int
	// folders counts, per folder, the files that exist although the listing lacks them.
	folders map[string]int
}

func (d *unconfirmedLosses) add(file string, err error) {
	if err == nil {
		if d.folders == nil {
			d.folders = map[string]int{}
		}
		d.folders[path.Dir(file)]++
		return
	}
	if d.unknown++; d.unknown <= shownItems {
		d.warn("perhaps lost: %q: %s", file, err)
	}
}

// warnOfFolders warns of each folder in which the storage's listing omitted files that a direct query then found.
func (d *unconfirmedLosses) warnOfFolders() {
	for i, folder := range slices.Sorted(maps.Keys(d.folders)) {
		if i == shownItems {
			d.warn("warning: the same in %d more folders", len(d.folders)-i)
			break
		}
		d.warn("warning: the folder %q has files that its listing lacks (%d of the catalogue's): the storage may not be able to read it", folder, d.folders[folder])
	}
}

func (k *Check) printResult(w io.Writer, r *checkResult, asked bool) error {
	if k.JSON {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		return encoder.Encode(r)
	}
	fmt.Fprintf(w, "%s: %d replicas in the catalogue, %d files in the storage\n", r.RSE, r.Replicas, r.Listed)
	if r.Elsewhere > 0 {
		fmt.Fprintf(w, "%d files outside of the folder of the RSE were left out\n", r.Elsewhere)
	}
	if r.Changed > 0 {
		fmt.Fprintf(w, "%d replicas were left out, because they have changed since the storage was listed\n", r.Changed)
	}
	if r.Unlisted > 0 {
		fmt.Fprintf(w, "%d files are in the storage, but not in its listing\n", r.Unlisted)
	}
	if k.scheduled {
		fmt.Fprintf(w, "%d lost\n%d dark\n", r.Lost, r.Dark)
	} else {
		fmt.Fprintf(w, "%d lost: %s\n%d dark: %s\n", r.Lost, r.LostFile, r.Dark, r.DarkFile)
	}
	if r.Differing > 0 {
		fmt.Fprintf(w, "%d files have another size or checksum in the listing\n", r.Differing)
	}
	if !asked && r.Lost > 0 {
		fmt.Fprintln(w, "only the listing says so: with --storage, the storage is asked for each lost file")
	}
	if k.DeclareLost {
		fmt.Fprintf(w, "%d declared bad\n", r.Declared)
	}
	if k.QuarantineDark {
		fmt.Fprintf(w, "%d quarantined\n", r.Quarantined)
	}
	return nil
}
