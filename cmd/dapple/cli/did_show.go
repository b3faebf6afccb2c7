package cli

import (
	"context"
	"fmt"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
)

// didCmd groups the commands for data identifiers: files, datasets and containers.
type didCmd struct {
	List      didListCmd      `cmd:"" help:"List the DIDs of a scope."`
	Show      didShowCmd      `cmd:"" help:"Show one DID."`
	Locations didLocationsCmd `cmd:"" help:"Show how much of a dataset, container or file is at each RSE."`
	Content   didContentCmd   `cmd:"" help:"List the DIDs attached to a dataset or container."`
	Files     didFilesCmd     `cmd:"" help:"List the files in a dataset or container, at any depth."`
	Meta      didMetaCmd      `cmd:"" help:"Show or change the metadata of a DID."`
	Add       didAddCmd       `cmd:"" help:"Add a dataset or container."`
	Attach    didAttachCmd    `cmd:"" help:"Attach DIDs to a dataset or container."`
	Detach    didDetachCmd    `cmd:"" help:"Detach DIDs from a dataset or container."`
	Close     didCloseCmd     `cmd:"" help:"Close a dataset or container: nothing more can be attached."`
	Reopen    didReopenCmd    `cmd:"" help:"Open a closed dataset or container again."`
	Rename    didRenameCmd    `cmd:"" help:"Follow a file or folder that was renamed in a catalogued folder: the new names take over the metadata and datasets, and the old ones are deleted."`
	Delete    didDeleteCmd    `cmd:"" help:"Delete files, or datasets and containers with their rules. Your files that nothing else keeps go to the trash, and expire there."`
	Restore   didRestoreCmd   `cmd:"" help:"Restore deleted or expired datasets and containers with their files, and name the rules to add again."`
}

type didShowCmd struct {
	Viewer    `embed:""`
	Format    `embed:""`
	factsFlag `embed:""`
	Complete  bool    `env:"-" help:"Say whether every file has a good copy, also in JSON and piped output."`
	Count     bool    `env:"-" help:"Count the current files and bytes of a collection. By default, the command shows the counts from when it was last closed."`
	DID       didName `arg:"" name:"scope:name" help:"The DID."`
}

// Run shows the DID.
func (c *didShowCmd) Run(ctx context.Context, s *Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		get := api.GetDID
		if c.Count {
			get = api.CountDID
		}
		d, err := get(ctx, client.DIDName(c.DID))
		// The catalogue stores no size for a dataset that was never closed, so count its files.
		if err == nil && d.Type == "DATASET" && d.Length == nil && !c.ForPrograms() {
			d, err = api.CountDID(ctx, client.DIDName(c.DID))
		}
		if err != nil {
			return err
		}
		fields := []field{NewField("name", c.DID.String()), NewField("type", d.Type), NewField("owner", d.Account)}
		if d.Type == "FILE" {
			fields = append(fields, NewField("size", formatExactSize(d.Bytes)), NewField("adler32", textOrEmpty(d.Adler32)), NewField("md5", textOrEmpty(d.MD5)))
			if d.SHA256 != "" {
				fields = append(fields, NewField("sha256", d.SHA256))
			}
		} else {
			fields = append(fields,
				NewField("files", formatCount(d.Length)), NewField("size", formatExactSize(d.Bytes)), NewField("open", yesNo(d.Open)),
				NewField("monotonic", yesNo(d.Monotonic)), NewField("expires", Moment(d.ExpiredAt)))
		}
		shown := struct {
			client.DID
			safetyFacts
			*completeness
		}{DID: d}
		if shown.completeness, err = c.fetchCompleteness(ctx, s, api, &d); err != nil {
			return err
		} else if shown.completeness != nil {
			fields = append(fields, NewField("complete", shown.Completeness.String()))
		}
		var more []field
		// The server cannot report how many replicas of a container were verified, so skip that request. If the
		// user has passed --verification, send it anyway, so that the user sees the server's explanation.
		if d.Type != "CONTAINER" || c.Verification {
			more, err = c.readFacts(ctx, s, api, &c.Format, &shown.safetyFacts, client.VerificationQuery{Scope: c.DID.Scope, Name: c.DID.Name}, d.Type == "FILE")
		}
		if err != nil {
			return err
		}
		return printItem(s, &c.Format, shown, append(fields, more...)...)
	})
}

// completeness holds the fields that `did show --complete` adds to the JSON output.
type completeness struct {
	Complete     bool                `json:"complete"`
	Completeness client.Completeness `json:"completeness"`
}

// fetchCompleteness fetches the completeness of a DID. Without --complete, it returns nil for
// files, and for output that is not for a terminal.
func (c *didShowCmd) fetchCompleteness(ctx context.Context, s *Streams, api *client.Client, d *client.DID) (*completeness, error) {
	if !c.Complete && (d.Type == "FILE" || c.ForPrograms() || !isTerminal(s.Out)) {
		return nil, nil
	}
	found, err := api.Completeness(ctx, client.DIDName(c.DID))
	return &completeness{found.Complete(), found}, err
}

// factsFlag holds --verification, which makes piped output also say when replicas were last verified. That is off
// by default, because scripts parse that output.
type factsFlag struct {
	Verification bool `env:"-" help:"Show when replicas were last verified, even in JSON or piped output, and even if counting them is slow."`
}

// readFacts fetches how many replicas of an RSE or a DID are verified and, for an RSE, the size of its trash. It
// stores them in facts, and returns the lines to print. It skips those that the output format would not show.
func (c factsFlag) readFacts(ctx context.Context, s *Streams, api *client.Client, f *Format, facts *safetyFacts, q client.VerificationQuery, ofFile bool) (lines []field, err error) {
	counts := c.Verification || !f.ForPrograms() && isTerminal(s.Out)
	if counts {
		err = facts.readVerification(ctx, api, q, c.Verification)
	}
	if err == nil && q.RSE != "" {
		err = facts.readTrash(ctx, api, q.RSE)
	}

	// Scripts parse piped text, so it has only the alarm of the trash, unless the RSE has keep_last_copies=true.
	isPiped := !counts && !f.ForPrograms()
	if isPiped && facts.Trash != nil && keeping.ProtectionOf(facts.Trash) != keeping.UntilEmptied {
		return []field{NewField("trash alarm", facts.Trash.Alarm)}, err
	}
	return facts.lines(ofFile, Moment), err
}

// formatExactSize formats a size with a unit and as an exact byte count, or "-" for nil.
func formatExactSize(bytes *uint64) string {
	if bytes == nil {
		return "-"
	}
	return fmt.Sprintf("%s (%d bytes)", formatSize(bytes), *bytes)
}

type didContentCmd struct {
	Viewer `embed:""`
	Format `embed:""`
	Limit  int     `env:"-" help:"Maximum number of lines." placeholder:"N"`
	DID    didName `arg:"" name:"scope:name" help:"The dataset or container."`
}

// Run lists the children.
func (c *didContentCmd) Run(ctx context.Context, s *Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		return PrintList(s, &c.Format, atMost(api.ListContent(ctx, client.DIDName(c.DID)), c.Limit),
			Col("NAME", func(d *client.Child) string { return d.Scope + ":" + d.Name }),
			Col("TYPE", func(d *client.Child) string { return d.Type }),
			Col("SIZE", sizeOfChild(ctx, api)),
		)
	})
}

// countedDatasets is the maximum number of datasets for which dapple did content requests the size.
const countedDatasets = 100

// sizeOfChild returns the formatter of the SIZE column. The API lists sizes only for files, so it queries
// the size of up to countedDatasets datasets.
func sizeOfChild(ctx context.Context, api *client.Client) func(*client.Child) string {
	left := countedDatasets
	return func(d *client.Child) string {
		if d.Type != "DATASET" || d.Bytes != nil || left == 0 {
			return formatSize(d.Bytes)
		}
		left--
		counted, err := api.CountDID(ctx, client.DIDName{Scope: d.Scope, Name: d.Name})
		if err != nil {
			return "-"
		}
		return formatSize(counted.Bytes)
	}
}

type didFilesCmd struct {
	Viewer     `embed:""`
	Format     `embed:""`
	Limit      int     `env:"-" help:"Maximum number of lines." placeholder:"N"`
	MD5Sum     bool    `name:"md5sum" env:"-" help:"Print a list for md5sum -c, with the paths that dapple get gives the files."`
	IgnoreLost bool    `env:"-" help:"With --md5sum, do not fail if lost files have left the dataset, or if files were deleted from a closed dataset."`
	DID        didName `arg:"" name:"scope:name" help:"The dataset, container or file."`
}

// Run lists the files.
func (c *didFilesCmd) Run(ctx context.Context, s *Streams) error {
	if c.IgnoreLost && !c.MD5Sum {
		return usageError("--ignore-lost is for --md5sum")
	}
	if c.MD5Sum && (c.JSON || c.Output != "" || c.Limit != 0) {
		return usageError("--md5sum prints all files in the format of md5sum: leave out --json, --output and --limit")
	}
	return c.View(ctx, s, func(api *client.Client) error {
		if c.MD5Sum {
			if err := printMD5Sums(ctx, s, api, client.DIDName(c.DID)); err != nil || c.IgnoreLost {
				return err
			}
			return checkListComplete(ctx, s, api, client.DIDName(c.DID))
		}
		return PrintList(s, &c.Format, atMost(api.ListFiles(ctx, client.DIDName(c.DID)), c.Limit),
			Col("NAME", func(f *client.File) string { return f.Scope + ":" + f.Name }),
			Col("BYTES", func(f *client.File) string { return strconv.FormatUint(f.Bytes, 10) }),
			Col("ADLER32", func(f *client.File) string { return textOrEmpty(f.Adler32) }),
		)
	})
}
