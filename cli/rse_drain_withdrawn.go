package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/cli/internal/removal"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

// checkWithdrawn returns an error if an entry in the RSE's trash has the content of a withdrawn file, and no other RSE
// has a good copy of that content. Such a file may have left the catalogue, so findLeftovers does not see it.
func (d *drain) checkWithdrawn(ctx context.Context, others *otherStorages, entries []client.TrashEntry) error {
	var needed []client.TrashEntry
	for some := range slices.Chunk(entries, removal.Batch) {
		found, err := d.findNeededEntries(ctx, others, some)
		if err != nil {
			return fmt.Errorf("no rule needs %s, but its trash may have the last copies of withdrawn files: %w", d.RSE, err)
		}
		needed = append(needed, found...)
	}
	if len(needed) == 0 {
		return nil
	}

	e := &needed[0]
	return fmt.Errorf("no rule needs %s, but its trash has %d copies of withdrawn files that have no good copy elsewhere, such as entry %d. "+
		"Bring that file back with dapple trash restore --wait %s, or give it up with dapple trash empty %[3]d, and run this command again",
		d.RSE, len(needed), e.ID, locations.Quote(e.Scope+":"+e.Name))
}

func (d *drain) findNeededEntries(ctx context.Context, others *otherStorages, entries []client.TrashEntry) (needed []client.TrashEntry, _ error) {
	names := make([]client.DIDName, len(entries))
	for i, e := range entries {
		names[i] = client.DIDName{Scope: e.Scope, Name: e.Name}
	}
	files, err := locations.ReadFiles(ctx, d.api, names)
	if err != nil {
		return nil, err
	}

	for i, e := range entries {
		file := files[names[i]]
		hasContent := file != nil && removal.HasPresentContent(&e, &file.Replicas)
		isNeeded := e.Withdrawn
		if hasContent && (e.Withdrawn || file.IsWithdrawn) {
			if isNeeded, err = d.lacksOtherCopy(ctx, others, file.Replicas); err != nil {
				return nil, err
			}
		}
		if isNeeded {
			needed = append(needed, e)
		}
	}
	return needed, nil
}

// lacksOtherCopy reports whether a withdrawn file has no good copy at another RSE. A copy that is marked for deletion does
// not count. Nor does one in a catalogued folder, which may be the edit that the withdrawal was for.
func (d *drain) lacksOtherCopy(ctx context.Context, others *otherStorages, file client.Replicas) (bool, error) {
	name := removal.NameOf(&file)
	held, err := locations.Replicas(ctx, d.api, []client.DIDName{name})
	if err != nil {
		return false, err
	}

	file.Verdicts = maps.Clone(file.Verdicts)
	for rse, replica := range held[name] {
		attributes, err := d.api.RSEAttributes(ctx, rse)
		if err != nil {
			return false, err
		}
		isMarked := strings.HasPrefix(replica.Tombstone, "1970-01-01")
		if isMarked || attributes[locations.InPlace] == true {
			delete(file.Verdicts, rse)
		}
	}

	uncounted := &otherStorages{looks: others.looks, unseenFiles: map[string]int{}} // findLeftovers counts the file
	return d.hasLastCopy(uncounted, &file, true), nil
}
