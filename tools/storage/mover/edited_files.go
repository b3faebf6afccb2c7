package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// Bit rot leaves the modification time of a file unchanged, and an edit updates it. So a file that was modified
// after it was registered or copied counts as changed, not as damaged: it holds a person's work, and nothing may
// replace it. The exception is an RSE whose paths are computed from hashes of the file names. People do not edit
// files there, so an overwritten file counts as damaged.

// errChanged is the error for a file that was modified after its registration.
var errChanged = errors.New("the file was changed after its registration, and is left alone")

// checkUnchanged returns errChanged if a stored file was modified after its registration, and then marks the
// replica as changed in the catalogue. The text how describes the file's difference from the catalogue, for
// messages.
func (scr *scrubber) checkUnchanged(ctx context.Context, f *storedFile, replica storage.Replica, how string) error {
	info, err := scr.describeFile(ctx, replica)
	// Some storages report no modification time.
	if err != nil || info.Modified.UnixMicro() <= 0 {
		return err
	}
	changed, err := scr.reportModified(ctx, f, info, how)
	if errors.Is(err, errNotRecorded) {
		changed, err = scr.seemsChanged(ctx, f, info)
	}
	if changed {
		return fmt.Errorf("%w: it was modified at %s, and %s", errChanged, info.Modified.UTC().Format(time.RFC3339), how)
	}
	return err
}

// errNotRecorded is the error for a request about verified or changed files that the catalogue denies, because the
// account is not a mover of the RSE.
var errNotRecorded = errors.New("the catalogue does not accept this report from this mover")

// wrapDenial returns errNotRecorded for a lack of permission, and other errors unchanged.
func wrapDenial(err error) error {
	if errors.Is(err, client.ErrDenied) {
		return fmt.Errorf("%w: %w", errNotRecorded, err)
	}
	return err
}

// reportModified sends a file's modification time to the catalogue, and returns whether the catalogue counts the
// file as edited. The catalogue decides, because it knows exactly when the file arrived.
func (scr *scrubber) reportModified(ctx context.Context, f *storedFile, info storage.Info, how string) (bool, error) {
	changed, err := scr.cfg.Client.ReportChanged(ctx, client.ModifiedReplica{
		DamagedReplica: f.newDeclaration("modified at " + info.Modified.UTC().Format(time.RFC3339) + "; " + how),
		Modified:       info.Modified, Clock: cmp.Or(info.Clock, time.Now()),
	})
	return changed, wrapDenial(err)
}

// seemsChanged reports whether a stored file was modified after its registration, without recording anything in the
// catalogue.
func (scr *scrubber) seemsChanged(ctx context.Context, f *storedFile, info storage.Info) (bool, error) {
	var file struct {
		Since map[string]int64 `json:"edits_count_from"`
	}
	query := map[string]any{"dids": []client.DIDName{f.name()}, "rse_expression": f.RSE, "domain": "all", "resolve_archives": false, "times": true}
	if err := scr.cfg.Client.Call(ctx, http.MethodPost, []string{"replicas", "list"}, query, &file); err != nil {
		return false, err
	}
	if file.Since == nil {
		return false, missingFieldError("edits_count_from")
	}

	since := file.Since[f.RSE]
	return since != 0 && info.Modified.UnixMicro() > since, nil
}
