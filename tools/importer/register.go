package importer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// batch holds the replicas that one request registers at an RSE.
type batch struct {
	rse   string
	items []*item
	files []client.NewFile
}

// batchByRSE groups the replicas of files by RSE into requests that respect both the item limit
// most and batchBytes. A file that occurs twice goes into two requests, because the server refuses
// duplicates within one.
func batchByRSE(items []*item, most int) []batch {
	type open struct {
		at    int // index in batches of the request that is being filled for this RSE
		bytes int
		names map[client.DIDName]bool
	}
	var batches []batch
	current := map[string]*open{}
	for _, i := range items {
		name := client.DIDName{Scope: i.file.Scope, Name: i.file.Name}
		for _, replica := range i.replicas {
			file := i.file
			file.State, file.PFN = replica.state, replica.pfn
			o, bytes := current[replica.rse], fileBytes(&file)
			if o == nil || len(batches[o.at].items) >= most || o.bytes+bytes > batchBytes || o.names[name] {
				o = &open{at: len(batches), names: map[client.DIDName]bool{}}
				current[replica.rse] = o
				batches = append(batches, batch{rse: replica.rse})
			}
			o.names[name] = true
			o.bytes += bytes
			b := &batches[o.at]
			b.items, b.files = append(b.items, i), append(b.files, file)
		}
	}
	return batches
}

// fileBytes estimates the number of bytes that a file's JSON entry takes in a registration request.
func fileBytes(f *client.NewFile) int {
	const keys = 100 // estimated bytes for the field names and numeric values of one file's JSON entry
	return keys + len(f.Scope) + len(f.Name) + len(f.Adler32) + len(f.MD5) + len(f.SHA256) + len(f.PFN)
}

// acceptedFiles records, for one group of input lines, the files of which the server has registered at least one
// replica.
type acceptedFiles struct {
	mu       sync.Mutex
	accepted map[*item]bool
}

// registerBatch registers the replicas of a batch. A malformed or too large request is split in
// halves, so that only the items at fault are refused.
func (r *importRun) registerBatch(ctx context.Context, b batch, registered *acceptedFiles) error {
	// An item's metadata is only the time of a dumped replica, which may differ from that of its file.
	added, err := r.nextClient().AddReplicasReporting(client.HandlingKept(ctx, "meta"), b.rse, b.files)
	switch {
	case err == nil && len(added) != len(b.files):
		return fmt.Errorf("register %d files at %s: the answer has %d items", len(b.files), b.rse, len(added))
	case err == nil:
		undated := r.recordResults(b, added, registered)
		if len(undated.items) == 0 {
			return nil
		}
		return r.registerBatch(ctx, undated, registered)
	case !isItemRefused(err):
		return fmt.Errorf("register files at %s: %w", b.rse, err)
	case errors.Is(err, client.ErrInvalid) && len(b.items) > 1:
		half := len(b.items) / 2
		if err := r.registerBatch(ctx, batch{b.rse, b.items[:half], b.files[:half]}, registered); err != nil {
			return err
		}
		return r.registerBatch(ctx, batch{b.rse, b.items[half:], b.files[half:]}, registered)
	}
	for _, i := range b.items {
		r.refuseItem(i, "at "+b.rse, err)
	}
	return nil
}

// errOtherPFN refuses an item whose registration has not moved its replica. The catalogue's URL may lead to no file.
var errOtherPFN error = itemError{errors.New("the catalogue has this replica with another PFN, and an import moves no replica. " +
	"To keep that PFN, import the entry with --no-strict")}

// recordResults records the per-file results of a registration request, and reports the refused
// files. It returns the lines of dumps that are to be sent again without their creation times.
func (r *importRun) recordResults(b batch, added []client.Added, registered *acceptedFiles) (undated batch) {
	undated.rse = b.rse

	registered.mu.Lock()
	defer registered.mu.Unlock()
	for n, a := range added {
		if a.PathKept && !r.cfg.Lenient {
			r.refuseItem(b.items[n], "at "+b.rse, errOtherPFN)
			continue
		}
		if a.Status == http.StatusCreated {
			registered.accepted[b.items[n]] = true
			r.tally.replicas.Add(1)
			continue
		}
		if hasRefusedTime(b.items[n], a) {
			r.dropDumpedTime(b.items[n], a.Message)
			file := b.files[n]
			file.Meta = nil
			undated.items, undated.files = append(undated.items, b.items[n]), append(undated.files, file)
			continue
		}
		r.refuseItem(b.items[n], "at "+b.rse, &client.Error{Status: a.Status, Class: a.Class, Message: a.Message})
	}
	return undated
}

// adviceLocation is for a replica without a path at an RSE that is not deterministic.
const adviceLocation = "choose its column with --column 'TITLE=path', or for whole URLs with --column 'TITLE=url'"

// isInvalidName reports whether the schema has refused a DID's name. Rucio's class covers all malformed requests.
func isInvalidName(err error) bool { return strings.Contains(err.Error(), "validating name") }

// needsPFN reports whether a replica was refused for lack of a PFN. Rucio's class also covers a volatile RSE.
func needsPFN(err error) bool {
	answer, ok := errors.AsType[*client.Error](err)
	return ok && strings.HasPrefix(answer.Message, "PFN needed")
}

// refuseItem reports an item as refused. where names the part that failed, such as "at RSE".
func (r *importRun) refuseItem(i *item, where string, err error) {
	if isInvalidName(err) && strings.HasPrefix(where, "at ") && !i.pathNames && names.CheckPathName(i.file.Name) == nil {
		r.addWarning(i, "names were refused that a scope for paths accepts: add one with dapple scope add --path-names, or import with --create --path-names", "")
	}
	if needsPFN(err) {
		err = fmt.Errorf("%w: %s", err, adviceLocation)
	}
	if i.advice != "" && strings.HasPrefix(where, "at ") {
		err = fmt.Errorf("%w. %s", err, i.advice)
	}
	r.tally.countRefusal(Refusal{Source: r.sources[i.source].Name, Line: i.number, Object: i.object, Item: strings.TrimSuffix(i.formatDID()+" "+where, " "), Err: err})
}

// isItemRefused reports whether an error concerns the items of a request or their RSE. A retry would
// not help, but the import can continue with other items.
func isItemRefused(err error) bool {
	return errors.As(err, new(itemError)) || apicheck.IsRefusal(err, apicheck.AlsoBlocked, apicheck.AlsoUnsupported)
}
