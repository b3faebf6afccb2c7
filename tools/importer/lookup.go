package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/dapple-catalogue/dapple/client"
)

// knownDID is the catalogue's existing entry for a name.
type knownDID struct {
	Scope   string
	Name    string
	Type    string
	Bytes   uint64
	Adler32 string
	MD5     string
	SHA256  string
	Open    bool
	// rses and pfns describe the file's replicas. Only lookUpReplicas sets them, and a dry run adds to rses.
	rses, pfns []string
}

// lookUpDIDs returns the catalogue's entries for the given DIDs, omitting those that do not exist.
func (r *importRun) lookUpDIDs(ctx context.Context, dids []client.DIDName) (map[client.DIDName]knownDID, error) {
	found := map[client.DIDName]knownDID{}
	if r.destinations == nil {
		return found, nil
	}
	for some := range slices.Chunk(dids, r.cfg.Batch) {
		if err := r.lookUpBatch(ctx, some, found); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// lookUpBatch looks up a batch of DIDs in the catalogue with one request, and adds those that exist to found. If
// the server refuses the request as invalid, it looks up each half of the batch separately. A single malformed name
// counts as not found.
func (r *importRun) lookUpBatch(ctx context.Context, dids []client.DIDName, found map[client.DIDName]knownDID) error {
	for meta, err := range r.nextClient().MetadataOfMany(ctx, dids, "DID_COLUMN") {
		switch {
		case errors.Is(err, client.ErrInvalid) && len(dids) > 1:
			return errors.Join(r.lookUpBatch(ctx, dids[:len(dids)/2], found), r.lookUpBatch(ctx, dids[len(dids)/2:], found))
		case errors.Is(err, client.ErrInvalid), errors.Is(err, client.ErrNotFound):
			return nil
		case err != nil:
			return fmt.Errorf("look files up: %w", err)
		}
		var d knownDID
		for key, into := range map[string]any{
			"scope": &d.Scope, "name": &d.Name, "did_type": &d.Type, "bytes": &d.Bytes, "adler32": &d.Adler32, "md5": &d.MD5, "is_open": &d.Open,
		} {
			if value := meta[key]; value != nil {
				if err := json.Unmarshal(value, into); err != nil {
					return fmt.Errorf("look files up: %s: %w", key, err)
				}
			}
		}
		found[client.DIDName{Scope: d.Scope, Name: d.Name}] = d
	}
	return nil
}

// lookUpSHA256 adds the SHA-256 to the known files whose items have one.
func (r *importRun) lookUpSHA256(ctx context.Context, items []*item, known map[client.DIDName]knownDID) error {
	var dids []client.DIDName
	for _, i := range items {
		if i.file.SHA256 != "" && known[i.didName()].Type == "FILE" {
			dids = append(dids, i.didName())
		}
	}
	return r.lookUpReplicas(ctx, dids, known)
}

// errCollection is the error of lookUpReplicas if one of the names is that of a dataset or container.
var errCollection = itemError{errors.New("a name is that of a collection")}

// lookUpReplicas adds the files among some names to known, with their replicas and their SHA-256. The metadata of a
// file includes neither. It lists the local PFNs, and those of the given schemes.
func (r *importRun) lookUpReplicas(ctx context.Context, dids []client.DIDName, known map[client.DIDName]knownDID, schemes ...string) error {
	if r.destinations == nil {
		return nil
	}
	for some := range slices.Chunk(dids, r.cfg.Batch) {
		asked := make(map[client.DIDName]bool, len(some))
		for _, name := range some {
			asked[name] = true
		}
		query := client.ReplicaQuery{DIDs: some, Schemes: append([]string{"file"}, schemes...), Domain: "all", AllStates: true, IgnoreAvailability: true, OnlyOwn: true}
		for file, err := range r.nextClient().ListReplicas(ctx, query) {
			if errors.Is(err, client.ErrNotFound) {
				break // none of the names is known
			}
			if err != nil {
				return fmt.Errorf("look checksums up: %w", err)
			}
			name := client.DIDName{Scope: file.Scope, Name: file.Name}
			if !asked[name] {
				return errCollection
			}
			known[name] = knownDID{
				Type: "FILE", Bytes: file.Bytes, Adler32: file.Adler32, MD5: file.MD5, SHA256: file.SHA256,
				rses: slices.Sorted(maps.Keys(file.States)), pfns: slices.Collect(maps.Keys(file.PFNs)),
			}
		}
	}
	return nil
}

// checkAgrees returns an error if the type, size or checksums of d contradict the file f.
func (d *knownDID) checkAgrees(f *client.NewFile) error {
	differs := func(known, given string) bool { return known != "" && given != "" && !strings.EqualFold(known, given) }
	switch {
	case d.Type != "FILE":
		return fmt.Errorf("it already exists as a %s", d.Type)
	case d.Bytes != f.Bytes:
		return fmt.Errorf("the file is known with %d bytes, not %d", d.Bytes, f.Bytes)
	case differs(d.Adler32, f.Adler32):
		return fmt.Errorf("the file is known with adler32 %s, not %s", d.Adler32, f.Adler32)
	case differs(d.MD5, f.MD5):
		return fmt.Errorf("the file is known with md5 %s, not %s", d.MD5, f.MD5)
	case differs(d.SHA256, f.SHA256):
		return fmt.Errorf("the file is known with sha256 %s, not %s", d.SHA256, f.SHA256)
	}
	return nil
}

// completeFromCatalogue looks up the input items that have no size or no replicas, and so must refer to a file that
// the catalogue already has. An item without a size gets the stored size. An item without replicas has nothing to
// register, and is added to accepted. It returns the items that are not refused.
func (r *importRun) completeFromCatalogue(ctx context.Context, items []*item, accepted map[*item]bool) ([]*item, error) {
	depends := func(i *item) bool { return i.unsized != nil || len(i.replicas) == 0 }
	var dids []client.DIDName
	for _, i := range items {
		if depends(i) {
			dids = append(append(dids, i.didName()), otherUnicodeForms(i.didName())...)
		}
	}
	known, err := r.lookUpDIDs(ctx, dids)
	if err = cmp.Or(err, r.lookUpSHA256(ctx, items, known)); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(items, func(i *item) bool {
		if !depends(i) {
			return false
		}
		d, found := known[i.didName()]
		var err error
		switch {
		case found:
			if i.unsized != nil {
				i.file.Bytes = d.Bytes
			}
			err = d.checkAgrees(&i.file)
		case slices.ContainsFunc(otherUnicodeForms(i.didName()), func(other client.DIDName) bool { return known[other].Type != "" }):
			err = fmt.Errorf("the catalogue has this name only in another Unicode form: the list has %+q. "+
				"Accents can be composed (NFC) or, as often on macOS, decomposed (NFD): copy the name from dapple did list", i.file.Name)
		case len(i.replicas) > 0 && len(known) > 0 && errors.Is(i.unsized, ErrNoSizeColumn):
			err = errNoSizeCell // the table describes registered files, so this name may be misspelt
		case len(i.replicas) > 0:
			err = i.unsized
		case r.destinations != nil:
			err = errors.New("the catalogue has no such file: to register it, give its size, and its RSE in a column or with --rse")
		}
		if err != nil {
			r.refuseItem(i, "", err)
		} else if len(i.replicas) == 0 {
			accepted[i] = true
			r.warnOfUnusedChecksums(i, &d)
		}
		return err != nil
	}), nil
}

// warnOfUnusedChecksums warns if an item without replicas has a checksum that the existing file
// lacks: only registering a replica stores checksums.
func (r *importRun) warnOfUnusedChecksums(i *item, d *knownDID) {
	if d.Type != "" && (i.file.Adler32 != "" && d.Adler32 == "" || i.file.MD5 != "" && d.MD5 == "" || i.file.SHA256 != "" && d.SHA256 == "") {
		r.addWarning(i, "checksums are not stored without an RSE: name it with --rse", "")
	}
	i.file.Adler32, i.file.MD5 = cmp.Or(d.Adler32, i.file.Adler32), cmp.Or(d.MD5, i.file.MD5)
}

// otherUnicodeForms returns the names that look the same as a DID's, but have other code points.
func otherUnicodeForms(did client.DIDName) (others []client.DIDName) {
	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		if name := form.String(did.Name); name != did.Name {
			others = append(others, client.DIDName{Scope: did.Scope, Name: name})
		}
	}
	return others
}
