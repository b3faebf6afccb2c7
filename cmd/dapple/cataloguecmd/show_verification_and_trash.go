package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
)

// safetyFacts holds the details that `rse show` and `did show` add to an RSE or a DID: the counts of replicas with
// verified checksums, and the size of the trash. Parts that the account may not see are absent.
type safetyFacts struct {
	Verification []client.Verification `json:"verification,omitzero"`
	Trash        *client.TrashUsage    `json:"trash,omitempty"`
	// tooSlow is set if the request to count the replicas with verified checksums timed out.
	tooSlow bool
}

// countTimeout is the maximum time that a command waits for a count that the user has not asked
// for. To count, the node reads the record of every file in the dataset or, for an RSE, in the
// catalogue.
const countTimeout = 2 * time.Second

// readVerification fetches the counts of replicas whose checksums were verified. If asked is false (the user has not
// requested them), it gives up after countTimeout, and ignores a refusal.
func (f *safetyFacts) readVerification(ctx context.Context, api *client.Client, q client.VerificationQuery, asked bool) error {
	counting := ctx
	if !asked {
		var cancel context.CancelFunc
		counting, cancel = context.WithTimeout(ctx, countTimeout)
		defer cancel()
	}
	sums := []client.Verification{}
	for sum, err := range api.Verification(counting, q) {
		switch {
		case err == nil:
			sums = append(sums, sum)
		case !asked:
			f.tooSlow = !errors.Is(err, client.ErrDenied)
			return ctx.Err()
		default:
			return err
		}
	}
	f.Verification = sums
	return nil
}

// readTrash fetches whether an RSE keeps deleted files in a trash, and the size of that trash.
func (f *safetyFacts) readTrash(ctx context.Context, api *client.Client, rse string) (err error) {
	if f.Trash, err = api.TrashUsageAt(ctx, rse); errors.Is(err, client.ErrDenied) {
		return nil
	}
	return err
}

// lines formats the facts as lines for display. moment formats an API timestamp. Set ofFile if the facts are about
// one file, so that each RSE's counts describe a single replica.
func (f *safetyFacts) lines(ofFile bool, moment func(*string) string) (lines []cli.Field) {
	if t := f.Trash; t != nil {
		kept := "keeps files for " + strconv.FormatFloat(t.Days, 'f', -1, 64) + " days"
		if t.Days == 0 {
			kept = "off"
		}
		lines = append(lines, cli.NewField("trash", fmt.Sprintf("%s; has %d files, %s", kept, t.Files, humanize.Bytes(t.Bytes))), cli.NewField("trash alarm", t.Alarm))
		lines = append(lines, cli.NewField("last copies", describeProtection(t)))
	}
	if f.tooSlow {
		lines = append(lines, cli.NewField("last verified", "not counted in time; add --verification to wait for the count"))
	}
	for _, sum := range f.Verification {
		text := "never"
		if sum.VerifiedAt != nil {
			text = moment(sum.VerifiedAt)
		}
		text += " at " + sum.RSE
		if notes := notesOf(&sum, ofFile, moment); len(notes) > 0 {
			text += " (" + strings.Join(notes, ", ") + ")"
		}
		lines = append(lines, cli.NewField("last verified", text))
	}
	return lines
}

// describeProtection says how long an RSE keeps last copies, and how many it has.
func describeProtection(t *client.TrashUsage) string {
	if !t.KeepsLastCopies {
		return "not kept"
	}

	size := humanize.Bytes(t.KeptBytes)
	if t.KeepsByDefault {
		return fmt.Sprintf("kept until their files are deleted, or the trash is emptied; %s (%s) past the trash's days", cli.FormatNumber(int64(t.KeptFiles), "file/files"), size)
	}
	return fmt.Sprintf("kept until the trash is emptied; has %d files, %s", t.KeptFiles, size)
}

func notesOf(sum *client.Verification, ofFile bool, moment func(*string) string) (notes []string) {
	if !ofFile {
		notes = append(notes, fmt.Sprintf("%d of %d files verified", sum.Verified, sum.Files))
		if sum.Verified > 1 {
			notes = append(notes, "the earliest "+moment(sum.OldestVerifiedAt))
		}
	}
	for _, mark := range []struct {
		files int64
		text  string
	}{{sum.Changed, "changed"}, {sum.Unvouched, "not vouched for"}, {sum.WithoutChecksum, "without a checksum"}} {
		if mark.files > 0 && ofFile {
			notes = append(notes, mark.text)
		} else if mark.files > 0 {
			notes = append(notes, fmt.Sprintf("%d %s", mark.files, mark.text))
		}
	}
	return notes
}

// factsFlag holds --verification, which makes piped output also say when replicas were last verified. That is off
// by default, because scripts parse that output.
type factsFlag struct {
	Verification bool `env:"-" help:"Show when replicas were last verified, even in JSON or piped output, and even if counting them is slow."`
}

// readFacts fetches how many replicas of an RSE or a DID are verified and, for an RSE, the size of its trash. It
// stores them in facts, and returns the lines to print. It skips those that the output format would not show.
func (c factsFlag) readFacts(ctx context.Context, s *cli.Streams, api *client.Client, f *cli.Format, facts *safetyFacts, q client.VerificationQuery, ofFile bool) (lines []cli.Field, err error) {
	counts := c.Verification || (!f.ForPrograms() && cli.IsTerminal(s.Out))
	if counts {
		err = facts.readVerification(ctx, api, q, c.Verification)
	}
	if err == nil && q.RSE != "" {
		err = facts.readTrash(ctx, api, q.RSE)
	}

	// Scripts parse piped text, so it has only the alarm of the trash, unless the RSE has keep_last_copies=true.
	isPiped := !counts && !f.ForPrograms()
	if isPiped && facts.Trash != nil && keeping.ProtectionOf(facts.Trash) != keeping.UntilEmptied {
		return []cli.Field{cli.NewField("trash alarm", facts.Trash.Alarm)}, err
	}
	return facts.lines(ofFile, cli.Moment), err
}
