package removal

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// liesInPlace reports whether this host can read the content of a file at the path of its replica at an RSE.
func (h Host) liesInPlace(ctx context.Context, f *client.Replicas, rse string) bool {
	return h.checkStoredFile(f, rse, func(file storage.Replica) bool {
		body, err := file.Open(ctx, false)
		if err != nil {
			return false
		}
		defer body.Close()

		_, err = io.Copy(io.Discard, checksum.NewReader(body, locations.SumsOf(f), func(*checksum.Mismatch) error { return storage.ErrDamaged }))
		return err == nil
	})
}

// HasGoodCopy reports whether a file has a good replica at whose path this host sees a stored file of the right size.
func (h Host) HasGoodCopy(ctx context.Context, f *client.Replicas) bool {
	hasSize := func(file storage.Replica) bool {
		stored, isStored := file.(storage.Stored)
		if !isStored {
			return false
		}

		info, err := stored.Stat(ctx)
		return err == nil && uint64(info.Size) == f.Bytes
	}

	for rse, verdict := range f.Verdicts {
		if verdict == client.VerdictGood && h.checkStoredFile(f, rse, hasSize) {
			return true
		}
	}
	return false
}

// checkStoredFile returns the result of check for a file's replica at an RSE, or false if this host cannot reach it.
func (h Host) checkStoredFile(f *client.Replicas, rse string, check func(storage.Replica) bool) bool {
	folders, err := h.namedFolders()
	if err != nil {
		return false
	}
	stored, err := storage.OpenReplicas(folders, h.Web)
	if err != nil {
		return false
	}
	defer stored.Close()

	file, err := stored.Find(slices.DeleteFunc(slices.Clone(f.RSEs[rse]), func(pfn string) bool {
		return !strings.HasPrefix(pfn, "file://") && len(h.Hosts) > 0 && !storage.AtHosts(pfn, h.Hosts)
	}))
	if err != nil {
		return false
	}
	return check(file)
}
