package draincmd

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// withdrawnCheck looks for entries in the RSE's trash that have the content of a withdrawn file, of which no other RSE
// has a good copy. Such a file may have left the catalogue, so findLeftovers does not see it. The trash may have all
// files of the RSE, so the check holds only one batch of entries.
type withdrawnCheck struct {
	drain  *drain
	others *otherStorages
	batch  []client.TrashEntry
	// needed counts the entries that were found, and example is the first one.
	needed  int
	example client.TrashEntry
}

func (c *withdrawnCheck) add(ctx context.Context, e client.TrashEntry) error {
	c.batch = append(c.batch, e)
	if len(c.batch) < removal.Batch {
		return nil
	}
	return c.checkBatch(ctx)
}

func (c *withdrawnCheck) checkBatch(ctx context.Context) error {
	if len(c.batch) == 0 {
		return nil
	}

	found, err := c.drain.findNeededEntries(ctx, c.others, c.batch)
	if err != nil {
		return fmt.Errorf("no rule needs %s, but its trash may have the last copies of withdrawn files: %w", c.drain.RSE, err)
	}

	if c.needed == 0 && len(found) > 0 {
		c.example = found[0]
	}
	c.needed += len(found)
	c.batch = c.batch[:0]
	return nil
}

// finish returns an error if any of the added entries is needed.
func (c *withdrawnCheck) finish(ctx context.Context) error {
	if err := c.checkBatch(ctx); err != nil {
		return err
	}
	if c.needed == 0 {
		return nil
	}

	e := &c.example
	return fmt.Errorf("no rule needs %s, but its trash has %d copies of withdrawn files that have no good copy elsewhere, such as entry %d. "+
		"Bring that file back with %s, or give it up with %s, and run this command again",
		c.drain.RSE, c.needed, e.ID,
		shell.Command("dapple trash restore --wait %s", shell.Entry{File: e.Scope + ":" + e.Name, ID: e.ID}),
		shell.Command("dapple trash empty %s", e.ID))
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

	uncounted := &otherStorages{looks: others.looks, volatile: others.volatile, unseenFiles: map[string]int{}} // findLeftovers counts the file
	return d.hasLastCopy(uncounted, &file, true), nil
}
