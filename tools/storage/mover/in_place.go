package mover

import (
	"context"
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// A folder that was catalogued in place belongs to a person, who may replace a registered file with an older one.
// A mover cannot distinguish that from bit rot, so only a person may declare a file bad there.

// isInPlace reports whether an RSE has the attribute in_place. Such an RSE is a person's existing folder, whose
// files were registered where they lie, and which that person may still edit.
func (w *worker) isInPlace(ctx context.Context, rse string) (bool, error) {
	attributes, err := w.cfg.Client.RSEAttributes(ctx, rse)
	return attributes[rseattr.InPlace] == true, err
}

// checkDeclarable returns an error if a mover must not declare replicas bad at an RSE, because the RSE is a
// person's own folder, in which that person may have replaced a file on purpose.
func (scr *scrubber) checkDeclarable(ctx context.Context, rse string) error {
	if inPlace, err := scr.isInPlace(ctx, rse); err != nil || !inPlace {
		return err
	}
	return errors.New("the folder was catalogued in place, and a person may have put an older file there: to replace it, run dapple replica bad")
}

// checkInPlace is called when a file already exists at the destination of a copy. It reports whether the
// destination RSE is a person's own folder (attribute in_place). If so, it returns an error to prevent the
// overwrite, unless a person has declared that replica bad and the file has not been modified since.
func (c *copier) checkInPlace(ctx context.Context, job *copyJob, info storage.Info) (inPlace bool, err error) {
	if inPlace, err := c.isInPlace(ctx, job.RSE); err != nil || !inPlace {
		return false, err
	}
	file := client.DIDName{Scope: job.Scope, Name: job.Name}
	for bad, err := range c.cfg.Client.ListDeclarations(ctx, client.DeclarationQuery{State: "B", RSE: job.RSE, File: file, Details: true}) {
		if err != nil || bad.Scope == job.Scope && bad.Name == job.Name && isGivenUpByPerson(&bad, info) {
			return true, err
		}
	}
	return true, errors.New("it has other content, and the folder was catalogued in place: move it away")
}

// isGivenUpByPerson reports whether a person, and not a tool, has declared a replica bad, and its file was not
// modified afterwards. Only then may a mover overwrite the file in a person's own folder.
func isGivenUpByPerson(bad *client.Declaration, info storage.Info) bool {
	if bad.Reason != nil && command.IsAutomaticReason(*bad.Reason) {
		return false
	}
	// The declaration's time is rounded down to whole seconds. Add one second, so that a modification just before
	// the declaration does not count as a later one.
	declared, err := time.Parse(time.RFC1123, bad.CreatedAt)
	return err == nil && !modifiedSince(info, declared.Add(time.Second).UnixMicro())
}
