package copycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// With --replace, put writes each content to a path that no file has had, and one write of the catalogue then switches
// the name to it. The earlier content stays where it is, as a trash entry. Nothing here overwrites or deletes a stored
// file, not even its own upload after a refusal: a mistake about the outcome would destroy the only copy.

const (
	// noVersion is a version that no replica has. An item with it can neither add a replica nor change the content.
	noVersion = 1 << 53
	// switchPause is the time between two attempts to switch a name to its new content.
	switchPause = 250 * time.Millisecond
)

const errOtherWriter = conflictError("another writer has changed the file during the upload")

// takesFreshPaths reports whether put can choose the paths at the RSE, and movers may purge outdated copies there.
func (d *destination) takesFreshPaths() bool {
	return !d.Deterministic && d.Deletable && d.attributes[locations.InPlace] != true
}

func (d *destination) trashDays() float64 {
	days := rse.Attribute{Key: rse.AttributeTrashDays, Value: fmt.Sprint(d.attributes[rse.AttributeTrashDays])}
	return (&rse.RSE{Attributes: []rse.Attribute{days}}).TrashDays()
}

// whyNoReplacement says why files at the RSE cannot get new content and what to do, or returns "".
func (d *destination) whyNoReplacement() string {
	switch {
	case d.attributes[locations.InPlace] == true:
		return "is a catalogued folder: change the file there, and run dapple add --accept"
	case d.Deterministic:
		return "is deterministic, so new content would overwrite the stored file: choose another name, " +
			"or keep files that change at another RSE: dapple rse add NAME --non-deterministic --protocol URL"
	case !d.Deletable:
		return "allows no deletions: choose another name"
	case d.trashDays() == 0:
		return "has no trash for the earlier content: choose another name, or set the RSE's attribute trash_days"
	}
	return ""
}

// withoutTime hides the modification time of a local file. A storage check would take an old file for dark while it
// waits for its registration.
type withoutTime struct{ fs.FileInfo }

func (withoutTime) ModTime() time.Time { return time.Time{} }

// planReplacement notes the version that the new content of f is to replace. It refuses a file outside the dataset, so
// that an output cannot displace an input of the same name.
func (u *upload) planReplacement(f *localFile, known *client.Replicas) error {
	here := u.to.RSE.RSE
	if why := u.to.whyNoReplacement(); why != "" {
		return conflictError("the file is not replaced, because " + here + " " + why)
	}
	interrupted := len(known.Parents) == 0 && slices.ContainsFunc(unsignedURLs(known, here), isFresh)
	if !interrupted && !slices.Contains(known.Parents, didText(u.dataset)) {
		return conflictError("the catalogue has this name with other content, and only files of " + didText(u.dataset) +
			" are replaced: choose another name, or attach the file first")
	}
	if known.Versions[here] == 0 {
		return conflictError("the file to replace has no replica at " + here + ": name one of its RSEs with --rse, or copy it there with dapple rule add")
	}
	f.known, f.replaces = known, known.Versions[here]
	return nil
}

func isFresh(pfn string) bool { return mover.FreshPart(pfn) != "" }

func (u *upload) replacementOf(f *localFile, version uint64) client.NewFile {
	return client.NewFile{
		Scope: f.did.Scope, Name: f.did.Name, Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5, SHA256: f.SHA256,
		PFN: f.pfn, Replace: true, IfVersion: version, SetMeta: u.meta,
	}
}

// mayPassLater reports whether a replacement was refused only for its version, or for a mover's lease.
func mayPassLater(result client.Added) bool {
	return result.Status == http.StatusPreconditionFailed || result.Status == http.StatusLocked
}

// rehearseSwitch learns of most refusals before any byte is written. The catalogue compares the version after it has
// checked permissions, metadata, datasets and rules.
func (u *upload) rehearseSwitch(ctx context.Context, batch []*localFile) error {
	item := func(f *localFile) client.NewFile { return u.replacementOf(f, noVersion) }
	return u.sendItems(ctx, u.to.RSE.RSE, batch, item, func(_ *localFile, result client.Added) error {
		if mayPassLater(result) {
			return nil
		}
		return refusalOf(result)
	})
}

// switchContent registers the uploaded files as the new content. For the time of --stall, it tries again while
// movers copy the earlier content, or change the version of its replica.
func (u *upload) switchContent(ctx context.Context, batch []*localFile) error {
	item := func(f *localFile) client.NewFile { return u.replacementOf(f, f.replaces) }
	for end := time.Now().Add(u.Options.Stall); len(batch) > 0; {
		var again []*localFile
		err := u.sendItems(ctx, u.to.RSE.RSE, batch, item, func(f *localFile, result client.Added) error {
			if mayPassLater(result) && time.Now().Before(end) {
				again = append(again, f)
				return nil
			}
			return u.noteSwitch(f, result)
		})
		if err == nil && len(again) > 0 {
			err = u.planAgain(ctx, again)
		}
		if err != nil {
			return err
		}
		for _, f := range batch {
			if hasClass(f.err, "InsufficientAccountLimit") { // a repeat would only leave another upload
				f.err = conflictError(f.err.Error())
			}
			if f.err != nil {
				f.err = fmt.Errorf("%w; the upload stays unregistered at %s", f.err, f.pfn)
			}
		}
		batch = filterFiles(again, func(f *localFile) bool { return f.err == nil })
	}
	return nil
}

func (u *upload) noteSwitch(f *localFile, result client.Added) error {
	switch {
	case result.Status == http.StatusLocked:
		return errors.New("a mover is still working on the earlier content: run the command again, or wait longer with --stall")
	case result.Status != http.StatusCreated:
		return refusalOf(result)
	case result.StateKept:
		return errOtherWriter
	case result.PathKept:
		u.report.printNote("another writer has stored the same content as %s, so the upload stays unregistered at %s", didText(f.did), f.pfn)
	case len(f.known.States) > 1 || !isUnfinished(f.known.States[u.to.RSE.RSE]):
		u.report.updateSummary(func(s *summary) { s.Replaced++ })
		u.trash.bytes += f.known.Bytes
	}
	f.hasMeta = u.meta != nil
	return nil
}

// planAgain reads the versions after a pause. A file fails if it has lost the content that its lookup saw.
func (u *upload) planAgain(ctx context.Context, batch []*localFile) error {
	if err := timing.Sleep(ctx, switchPause); err != nil {
		return err
	}
	now, err := u.listFiles(ctx, didsOf(batch))
	if err != nil {
		return err
	}
	for _, f := range batch {
		if other := now[f.did]; other != nil && locations.SumsOf(other) == locations.SumsOf(f.known) {
			f.err = u.planReplacement(f, other)
		} else {
			f.err = errOtherWriter
		}
	}
	return nil
}

// printReplacements says how long the earlier content of the replaced files stays, or that the next run will be refused.
func (u *upload) printReplacements() {
	var copied, replaced int64
	u.report.updateSummary(func(s *summary) { copied, replaced = s.Copied, s.Replaced })
	if why := u.to.whyNoReplacement(); u.Replace && copied > 0 && why != "" {
		u.report.printMessage("warning: --replace will refuse changes to these files, because " + u.to.RSE.RSE + " " + why)
	}
	if replaced == 0 {
		return
	}
	kept := time.Duration(u.to.trashDays() * float64(24*time.Hour))
	u.report.printMessage(fmt.Sprintf("replaced %s: the earlier content at %s expires %s, unless space runs short before; see dapple trash list",
		formatFiles(replaced), u.to.RSE.RSE, units.FormatExpiry(int64(kept.Seconds()))))
}
