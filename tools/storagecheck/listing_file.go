package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// ErrNoMatch is returned, wrapped, by Run if a listing file contains none of the catalogue's files.
var ErrNoMatch = errors.New("nothing in the listing matches the catalogue")

// sampledEntries is the number of entries of a storage listing that are sampled to detect which leading folder its
// relative paths have, compared with the catalogue's paths.
const sampledEntries = 50_000

// readListed passes the catalogue's replicas and the entries of a storage listing file to add, for comparison. It
// reads a sample of the listing, then the catalogue, then the rest, because the catalogue's paths reveal which
// leading folder the listing's paths have.
func (c *check) readListed(ctx context.Context, add func(record) error) error {
	from, err := dump.Open(c.ListingName)
	if err != nil {
		return err
	}
	defer from.Close()

	var head []listing.Row
	var failed error // an error from reading the catalogue, not from a line of the listing
	var doubts listingDoubts
	var hosts listingHosts
	begin := func() error {
		c.mapping = newPathMapping(c.folders, head)
		c.measures = slices.ContainsFunc(head, func(r listing.Row) bool { return r.Unusable || measureOf(&r.Entry) != measure{} })
		if failed = c.readCatalogues(ctx, add, func() error { return nil }); failed != nil {
			return failed
		}
		c.mapping.choose()
		c.beginStep(stepStorage)
		for _, r := range head {
			if err := c.addListed(&r, add); err != nil {
				return err
			}
		}
		head = nil
		return nil
	}
	visit := func(r listing.Row) error {
		hosts.add(r.Host)
		if c.mapping != nil {
			return c.addListed(&r, add)
		}
		if head = append(head, r); len(head) < sampledEntries {
			return nil
		}
		return begin()
	}

	err = listing.ReadRows(c.ListingName, from, listing.Visitor{Row: visit, Doubt: doubts.add})
	if err == nil && c.mapping == nil {
		err = begin()
	}
	c.warnOfListing(&doubts, &hosts)
	return cmp.Or(failed, err)
}

func (c *check) warnOfListing(doubts *listingDoubts, hosts *listingHosts) {
	if c.Warning == nil {
		return
	}

	doubts.report(c.ListingName, c.Warning)
	hosts.report(c.ListingName, c.Warning)
	if c.mapping != nil && c.mapping.usesFallback {
		c.Warning(c.ListingName + ": the column with the paths or URLs matches nothing in the catalogue, so a second column, such as name, gives the paths")
	}
}

// addListed passes one file of a storage listing to add, for comparison with the catalogue: its path and, if the
// listing has them, its size and checksums.
func (c *check) addListed(r *listing.Row, add func(record) error) error {
	if r.IsDir {
		return nil
	}

	listed, other := c.mapping.choosePath(r)
	if err := c.addPossible(other, add); err != nil {
		return err
	}
	if listed == "" {
		return nil
	}

	path, found := c.mapping.belowBase(listed)
	if !found {
		if cleanPath(listed)+"/" != c.mapping.base {
			c.summary.Elsewhere++
		}
		return nil
	}
	relative, err := c.addStored(storage.File{Path: path}, add)
	if err != nil {
		return err
	}
	if relative == "" {
		return nil
	}

	if r.Unusable {
		c.summary.Uncompared++
	}
	if m := measureOf(&r.Entry); m != (measure{}) {
		return add(m.toRecord(relative, listedMeasure))
	}
	return nil
}

// addPossible records a path that a row of the listing may mean, so that such a file is neither lost nor dark.
func (c *check) addPossible(listed string, add func(record) error) error {
	relative := c.mapping.cataloguePath(listed)
	if relative == "" || strings.Contains(relative, "\x00") {
		return nil
	}
	return add(useRecord(possible, relative))
}

// formatExamples formats an example path from the listing and one from the catalogue, for error
// messages.
func (c *check) formatExamples() string {
	return fmt.Sprintf("\n  the listing has:   %.300q\n  the catalogue has: %.300q, below %s\n", c.listedPath, c.knownPath, strings.Join(c.folders, " or "))
}

// checkMatched fails if the RSE has replicas, but no path in the listing file matches any of them. The file's
// format or base folder is then probably wrong. A listing that was read directly from the storage is not checked:
// its paths are reliable, and the storage may really have lost every file.
func (c *check) checkMatched() error {
	if c.ListingName == "" || c.matched || c.summary.Replicas == 0 {
		return nil
	}
	return fmt.Errorf("%s: %w of %s, so nothing was done:%smake sure that the listing is of this RSE and in a known form, and name the folder of the RSE in it with --prefix",
		c.ListingName, ErrNoMatch, c.RSE, c.formatExamples())
}

// ListingFile returns a Listing that reads a file, which may be compressed. It yields only paths.
// To read a table by its titles, and to compare sizes and checksums, use Config.ListingName.
func ListingFile(name string) storage.Listing {
	return func(ctx context.Context, visit func(storage.File) error) error {
		from, err := dump.Open(name)
		if err != nil {
			return err
		}
		defer from.Close()
		err = listing.Read(name, from, func(e listing.Entry) error {
			if e.IsDir {
				return nil
			}
			return visit(storage.File{Path: e.Path})
		})
		return cmp.Or(err, ctx.Err())
	}
}
