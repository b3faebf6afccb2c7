package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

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
	naming, err := listing.NewNaming(c.Columns, nil, nil)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrConfig, err)
	}
	from, err := dump.Open(c.ListingName)
	if err != nil {
		return err
	}
	defer from.Close()

	var head []listing.Row
	var failed error // an error from reading the catalogue, not from a line of the listing
	begin := func() error {
		c.mapping = newPathMapping(c.folders, head)
		c.measures = slices.ContainsFunc(head, func(r listing.Row) bool { return r.Unusable || measureOf(&r) != measure{} })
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
		if isUsable, err := c.screenRow(&r); !isUsable {
			return err
		}
		if err := c.screenHost(&r); err != nil {
			return err
		}
		if c.mapping != nil {
			return c.addListed(&r, add)
		}
		if head = append(head, r); len(head) < sampledEntries {
			return nil
		}
		return begin()
	}

	err = naming.ReadRows(c.ListingName, from, listing.Visitor{Row: visit, Warn: c.doubts.add})
	if err == nil && c.mapping == nil {
		err = begin()
	}
	c.warnOfListing()
	return cmp.Or(failed, err)
}

const notUTF8 = "the listing is not in UTF-8, so such a name matches none in the catalogue: save the listing in that encoding"

var errAllRefused = errors.New("all files of the listing were refused, so nothing was compared: correct the rows, or pass --no-strict")

// screenRow reports whether a row can be one of the RSE's. It returns an error for a name in another encoding, because
// nothing shows which file would look lost.
func (c *check) screenRow(r *listing.Row) (isUsable bool, err error) {
	if !utf8.ValidString(r.Path) || !utf8.ValidString(r.Fallback.Path) {
		if !c.Lenient {
			return false, errors.New(notUTF8 + ". If the stored files really have such names, check with --no-strict")
		}
		c.doubts.add(r.Line, notUTF8)
	}

	if !listing.IsUnknown(r.RSE) && !strings.EqualFold(r.RSE, c.RSE) {
		c.leaveOut(r, "rows of other RSEs are left out: if the column of RSEs has other names for "+c.RSE+", ignore it with --column 'TITLE='")
		return false, nil
	}

	url := &r.Location
	if r.Path == "" {
		url = &r.Fallback
	}
	if url.Scheme == "" {
		return true, nil
	}

	// The files in the folder of an RSE inside this one are counted later.
	owner, below := c.sites.Locate(c.RSE, url, url.Path)
	if owner == "" || owner == c.RSE || below != "" {
		return true, nil
	}

	c.leaveOut(r, fmt.Sprintf("URLs in the folder of %s are no copies at %s, and are left out: "+
		"if their column has only the sources of the files, ignore it with --column 'TITLE='", owner, c.RSE))
	return false, nil
}

// leaveOut counts a row that belongs to another RSE, and warns of it.
func (c *check) leaveOut(r *listing.Row, warning string) {
	c.doubts.add(r.Line, warning)
	if !r.IsDir {
		c.summary.Elsewhere++
	}
}

func (c *check) warnOfListing() {
	if c.Warning == nil {
		return
	}

	c.doubts.report(c.ListingName, c.Warning)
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

	place := c.mapping.choosePlace(r)
	listed, other := c.mapping.choosePath(place)
	cause := r.Refusal
	if cause == nil && place.Doubt != nil && !c.mapping.has(cmp.Or(place.Written, place.Path)) {
		cause = place.Doubt
	}

	possible := append([]string{other, c.mapping.chooseSpare(r, place)}, readingsOf(r.Maybe)...)
	if cause != nil && c.refuseRow(r, cause) {
		possible, listed = append(possible, place.Path, place.Written, place.Guess, r.Fallback.Path), ""
	}
	for _, path := range possible {
		if err := c.addPossible(path, add); err != nil {
			return err
		}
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
	if m := measureOf(r); m != (measure{}) {
		return add(m.toRecord(relative, listedMeasure))
	}
	return nil
}

// readingsOf returns each path that some cells may mean.
func readingsOf(cells []string) (paths []string) {
	for _, cell := range cells {
		l := listing.ReadLocation(cell)
		paths = append(paths, l.Path, l.Written, l.Guess)
	}
	return paths
}

// refuseRow reports a doubtful row, and whether it is refused.
func (c *check) refuseRow(r *listing.Row, cause error) bool {
	at := fmt.Sprintf("%s:%d", c.ListingName, r.Line)
	if r.IsObject {
		at = fmt.Sprintf("%s, object %d", c.ListingName, r.Line)
	}

	c.refuseRows(1, fmt.Sprintf("%s: %v", at, cause))
	return !c.Lenient
}

// refuseRows reports doubtful rows, and makes the check fail unless it is lenient.
func (c *check) refuseRows(count int, text string) {
	if c.Refused != nil {
		c.Refused(text)
	}
	if !c.Lenient {
		c.summary.Refused += int64(count)
	}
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
