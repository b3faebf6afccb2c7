package removal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

const (
	// patience is the maximum time to wait for rules to release a file, or for another mover to finish a deletion.
	patience = 2 * time.Minute
	// pause is the polling interval while waiting for locks to be released or for deletions to finish.
	pause = 200 * time.Millisecond
)

// Remove removes the files of a plan that Prepare has made. It moves the copies in local folders that this process
// can access to the trash itself, and returns the RSEs whose copies are left for movers to delete. After a failure,
// the removal of the same files can be repeated.
func (p *Plan) Remove(ctx context.Context) (left []string, err error) { return p.remove(ctx, false) }

// Delete is Remove for files that the user has asked to delete. Only Delete lets their last copies expire from a trash
// that keeps last copies by default.
func (p *Plan) Delete(ctx context.Context) (left []string, err error) { return p.remove(ctx, true) }

func (p *Plan) remove(ctx context.Context, isDeliberate bool) (left []string, err error) {
	local := slices.DeleteFunc(slices.Sorted(maps.Keys(p.copies)), func(rse string) bool { return !slices.Contains(p.Folders, p.places[rse].Folder) })
	if err := p.releaseLocks(ctx); err != nil {
		return nil, err
	}
	if err := p.dropOriginals(ctx, isDeliberate); err != nil {
		return nil, err
	}
	if err := p.markObsolete(ctx, p.copies, isDeliberate); err != nil {
		return nil, err
	}
	if _, err := p.runMover(ctx, local); err != nil {
		return nil, err
	}

	left, err = p.findCopies(ctx)
	for i := 0; i < len(p.Files) && err == nil && len(left) == 0; i++ {
		err = p.expireIfLost(ctx, NameOf(&p.Files[i]), isDeliberate)
	}
	return left, err
}

// expireIfLost ends the lifetime of a lost file. It has no replica to delete, so only expiry can remove it from the catalogue.
func (p *Plan) expireIfLost(ctx context.Context, file client.DIDName, isDeliberate bool) error {
	isLost, err := locations.HasAvailability(ctx, p.API, file, "LOST")
	switch {
	case !isLost:
		return err
	case isDeliberate:
		return p.API.DeleteCollections(ctx, []client.DIDName{file}, 0)
	default:
		return p.API.SetLifetime(ctx, file, new(time.Duration))
	}
}

// Withdraw prepares files for new content, following a plan that PrepareReplacement has made. It sets their
// availability to WITHDRAWN, so that no rule applies to them, and moves their copies to the trash. The caller then
// registers or restores the new content. The files keep their metadata and datasets, so that a second run can finish
// after a failure.
func (p *Plan) Withdraw(ctx context.Context) error { return p.withdraw(ctx, ctx.Err) }

// withdraw is Withdraw. It stops between two steps if interrupted returns an error.
func (p *Plan) withdraw(ctx context.Context, interrupted func() error) error {
	if err := p.setAvailability(ctx, "WITHDRAWN"); err != nil {
		return err
	}
	if err := interrupted(); err != nil {
		return err
	}

	// Mark the originals (the user's own files, registered where they lie) for deletion, and not only their copies.
	// Otherwise the catalogue would protect the last good copy of each file from deletion.
	if err := errors.Join(p.markObsolete(ctx, p.originals, false), p.markObsolete(ctx, p.copies, false)); err != nil {
		return err
	}
	return p.trashAll(ctx, interrupted)
}

func (p *Plan) setAvailability(ctx context.Context, value string) (err error) {
	for some := range slices.Chunk(p.Files, Batch) {
		err = errors.Join(err, p.setAvailabilityOf(ctx, some, value))
	}
	return err
}

func (h Host) setAvailabilityOf(ctx context.Context, files []client.Replicas, value string) error {
	var all []client.DIDMetadata
	for _, f := range files {
		all = append(all, client.DIDMetadata{Scope: f.Scope, Name: f.Name, Meta: map[string]any{"availability": value}})
	}
	return h.API.SetMetadataOfMany(ctx, all)
}

// attachFiles attaches files to a dataset. If some files do not exist, it attaches the others and returns an error.
func (p *Plan) attachFiles(ctx context.Context, dataset client.DIDName, files []client.DIDName) error {
	err := p.API.AttachMany(ctx, []client.Attachment{{Scope: dataset.Scope, Name: dataset.Name, Children: files}}, true)
	if half := len(files) / 2; errors.Is(err, client.ErrNotFound) && half > 0 {
		return errors.Join(p.attachFiles(ctx, dataset, files[:half]), p.attachFiles(ctx, dataset, files[half:]))
	}
	if err != nil {
		return fmt.Errorf("%s:%s lacks files that it had: %w", dataset.Scope, dataset.Name, err)
	}
	return nil
}

// inBatches calls do for the files of each key, up to Batch at a time. It continues after an error, and returns
// all errors.
func inBatches[K comparable](all map[K][]client.DIDName, do func(K, []client.DIDName) error) (err error) {
	for key, files := range all {
		for some := range slices.Chunk(files, Batch) {
			err = errors.Join(err, do(key, some))
		}
	}
	return err
}

// releaseLocks ends the rules of the files, and detaches the files, so that no rule locks them.
func (p *Plan) releaseLocks(ctx context.Context) error {
	for i := range p.rules {
		if err := p.API.UpdateRule(ctx, p.rules[i].ID, client.RuleUpdate{Lifetime: new(time.Second)}); err != nil {
			return err
		}
	}
	return inBatches(p.members, func(dataset client.DIDName, files []client.DIDName) error { return p.API.Detach(ctx, dataset, files) })
}

// whenUnlocked repeats a request while the nodes have not released the locks on its replicas.
func whenUnlocked(request func() error) error {
	for began := time.Now(); ; time.Sleep(pause) {
		err, answer := request(), (*client.Error)(nil)
		if !errors.As(err, &answer) || answer.Class != "ReplicaIsLocked" || time.Since(began) > patience {
			return err
		}
	}
}

// DropRecords deletes the replicas of missing or moved files from the catalogue, and touches no stored file. files maps
// the name of each RSE to the files whose replicas there are to be deleted.
func DropRecords(ctx context.Context, api *client.Client, files map[string][]client.DIDName) error {
	return inBatches(files, func(rse string, some []client.DIDName) error {
		gone := make([]client.Versioned, len(some))
		for i, file := range some {
			gone[i] = client.Versioned{Scope: file.Scope, Name: file.Name}
		}
		return whenUnlocked(func() error { return api.DeleteGoneReplicas(ctx, rse, gone) })
	})
}

// dropOriginals deletes the replicas of the originals from the catalogue. Only a user's deletion finds them in their
// folders, and it states which are gone, so that dapple replica restore does not bring those back.
func (p *Plan) dropOriginals(ctx context.Context, isDeliberate bool) error {
	if !isDeliberate {
		return DropRecords(ctx, p.API, p.originals)
	}

	staying, gone := map[string][]client.DIDName{}, map[string][]client.DIDName{}
	for i := range p.Files {
		f := &p.Files[i]
		for rse := range f.States {
			switch {
			case !p.IsInPlace(rse):
			case p.lacksOriginal(f, rse):
				gone[rse] = append(gone[rse], NameOf(f))
			default:
				staying[rse] = append(staying[rse], NameOf(f))
			}
		}
	}
	return errors.Join(p.deleteRecords(ctx, staying, false), p.deleteRecords(ctx, gone, true))
}

// deleteRecords deletes replicas from the catalogue, as a deliberate deletion of their files.
func (p *Plan) deleteRecords(ctx context.Context, files map[string][]client.DIDName, areGone bool) error {
	return inBatches(files, func(rse string, some []client.DIDName) error {
		body := stating(map[string]any{"rse": rse, "files": some}, true)
		if areGone {
			body["gone"] = true
		}
		return whenUnlocked(func() error { return p.API.Call(ctx, http.MethodDelete, []string{"replicas"}, body, nil) })
	})
}

// stating adds the statement of a deliberate deletion to the body of a request, if isDeliberate is set.
func stating(body map[string]any, isDeliberate bool) map[string]any {
	if isDeliberate {
		body["deliberate"] = true
	}
	return body
}

func (p *Plan) markObsolete(ctx context.Context, files map[string][]client.DIDName, isDeliberate bool) error {
	return inBatches(files, func(rse string, some []client.DIDName) error {
		replicas := make([]map[string]string, len(some))
		for i, file := range some {
			replicas[i] = map[string]string{"rse": rse, "scope": file.Scope, "name": file.Name}
		}

		body := stating(map[string]any{"replicas": replicas}, isDeliberate)
		return whenUnlocked(func() error { return p.API.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, body, nil) })
	})
}

// runMover runs a mover in this process, which moves the replicas that are marked for deletion at the given RSEs to
// the trash. It reports whether any of those moves has failed.
func (p *Plan) runMover(ctx context.Context, rses []string) (failed bool, _ error) {
	if len(rses) == 0 {
		return false, nil
	}
	m, err := mover.New(mover.Config{
		Client: p.API, Delete: true, KeepTrash: true, Once: true, RSEExpression: strings.Join(rses, "|"),
		Folders: p.Folders, Web: p.Web, Hosts: p.Hosts, Logger: slog.New(slog.NewTextHandler(p.Err, &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	if err != nil {
		return false, err
	}
	err = errors.Join(m.Run(ctx), ctx.Err())
	return m.Progress().Failed > 0, err
}

// findCopies returns the RSEs that still have copies of the files.
func (p *Plan) findCopies(ctx context.Context) ([]string, error) {
	found := map[string]bool{}
	err := inBatches(p.copies, func(rse string, some []client.DIDName) error {
		for f, err := range p.API.ListReplicas(ctx, client.ReplicaQuery{DIDs: some, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}) {
			if err != nil && !errors.Is(err, client.ErrNotFound) { // ErrNotFound means that all the files are gone
				return err
			}
			if f.States[rse] != "" {
				found[rse] = true
			}
		}
		return nil
	})
	return slices.Sorted(maps.Keys(found)), err
}

// trashAll moves all copies of the files to the trash, and waits until the catalogue no longer lists them.
func (p *Plan) trashAll(ctx context.Context, interrupted func() error) error {
	for left, began := slices.Sorted(maps.Keys(p.copies)), time.Now(); ; time.Sleep(pause) {
		if err := interrupted(); err != nil {
			return err
		}
		failed, err := p.runMover(ctx, left)
		if err == nil {
			left, err = p.findCopies(ctx)
		}
		if err != nil || len(left) == 0 {
			return err
		}
		if failed || time.Since(began) > patience {
			return fmt.Errorf("old copies at %s have not moved to the trash: correct the cause, and run the command again in 10 minutes", strings.Join(left, ", "))
		}
	}
}
