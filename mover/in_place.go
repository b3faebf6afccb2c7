package mover

import (
	"context"
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/storage"
)

// A folder that was catalogued in place belongs to a person, who may replace a registered file with an older one.
// A mover cannot distinguish that from bit rot, so only a person may declare a file bad there.

// isInPlace reports whether an RSE is a person's folder that was catalogued in place.
func (w *worker) isInPlace(ctx context.Context, rse string) (bool, error) {
	attributes, err := w.cfg.Client.RSEAttributes(ctx, rse)
	return attributes["in_place"] == true, err
}

// checkDeclarable returns an error if a mover must not declare replicas bad at an RSE.
func (scr *scrubber) checkDeclarable(ctx context.Context, rse string) error {
	if inPlace, err := scr.isInPlace(ctx, rse); err != nil || !inPlace {
		return err
	}
	return errors.New("the folder was catalogued in place, and a person may have put an older file there: to replace it, run dapple replica bad")
}

// checkInPlace reports whether the RSE of a copy is a person's folder. There, it returns an error unless a person
// has declared the file that is in the way bad, and has not modified it since.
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

// isGivenUpByPerson reports whether a person has declared a replica bad, and its file was not modified afterwards.
func isGivenUpByPerson(bad *client.Declaration, info storage.Info) bool {
	if bad.Reason != nil && command.IsAutomaticReason(*bad.Reason) {
		return false
	}
	// CreatedAt is rounded down to whole seconds, so the comparison adds one second.
	declared, err := time.Parse(time.RFC1123, bad.CreatedAt)
	return err == nil && !modifiedSince(info, declared.Add(time.Second).UnixMicro())
}
