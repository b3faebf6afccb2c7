package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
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

// errNotRecorded is the error for a report that the catalogue does not accept, because the cluster lacks the API
// route or the account is not a mover of the RSE.
var errNotRecorded = errors.New("the catalogue does not accept this report from this mover")

// reportModified sends a file's modification time to the catalogue, and returns whether the catalogue counts the
// file as edited. The catalogue decides, because it knows exactly when the file arrived.
func (scr *scrubber) reportModified(ctx context.Context, f *storedFile, info storage.Info, how string) (changed bool, err error) {
	err = scr.level10.sendIfSupported(func() (err error) {
		changed, err = scr.cfg.Client.ReportChanged(ctx, client.ModifiedReplica{
			DamagedReplica: f.newDeclaration("modified at " + info.Modified.UTC().Format(time.RFC3339) + "; " + how),
			Modified:       info.Modified, Clock: cmp.Or(info.Clock, time.Now()),
		})
		return err
	})
	return changed, err
}

// seemsChanged reports whether a stored file was modified after its registration, without recording anything in the
// catalogue. A node of release 0.3.0 does not report the time after which a modification counts, so the time of the
// replica's last update is used instead, in whole seconds.
func (scr *scrubber) seemsChanged(ctx context.Context, f *storedFile, info storage.Info) (bool, error) {
	var file struct {
		Updated map[string]string `json:"updated_at"`
		Since   map[string]int64  `json:"edits_count_from"`
	}
	query := map[string]any{"dids": []client.DIDName{f.name()}, "rse_expression": f.RSE, "domain": "all", "resolve_archives": false, "times": true}
	if err := scr.cfg.Client.Call(ctx, http.MethodPost, []string{"replicas", "list"}, query, &file); err != nil {
		return false, err
	}
	if since, told := file.Since[f.RSE]; told {
		return since != 0 && info.Modified.UnixMicro() > since, nil
	}
	if file.Updated[f.RSE] == "" { // an older node does not report the update time
		return false, nil
	}
	updated, err := time.Parse(time.RFC1123, file.Updated[f.RSE])
	return err == nil && !info.Modified.Before(updated.Add(time.Second)), err
}

// levelRoutes remembers that the cluster lacks the API routes of a feature level. That avoids repeated requests,
// each of which a cluster in mid-upgrade takes seconds to refuse.
type levelRoutes struct{ missingUntil atomic.Int64 }

// upgradeLook is the time after which the mover retries an API route that the cluster did not support.
const upgradeLook = 10 * time.Minute

// sendIfSupported calls request, which uses an API route that older clusters lack. It skips the call if the route
// was recently found missing. It returns errNotRecorded if the route is missing or the account may not use it.
func (n *levelRoutes) sendIfSupported(request func() error) error {
	if time.Now().UnixNano() < n.missingUntil.Load() {
		return errNotRecorded
	}
	err := request()
	var answer *client.Error
	switch {
	case errors.Is(err, client.ErrDenied):
		return fmt.Errorf("%w: %w", errNotRecorded, err)
	case errors.As(err, &answer) && isMissingRoute(answer):
		n.missingUntil.Store(time.Now().Add(upgradeLook).UnixNano())
		return errNotRecorded
	}
	return err
}

func isMissingRoute(answer *client.Error) bool {
	switch answer.Status {
	case http.StatusNotFound:
		return !slices.Contains([]string{"ReplicaNotFound", "RSENotFound", "DataIdentifierNotFound", "AccountNotFound"}, answer.Class)
	case http.StatusServiceUnavailable:
		return strings.Contains(answer.Message, "feature level")
	}
	return answer.Status == http.StatusMethodNotAllowed
}
