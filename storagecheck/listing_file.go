package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/internal/files/listing"
	"github.com/dapple-catalogue/dapple/storage"
)

// ErrNoMatch is returned, wrapped, by Run if a listing file contains none of the catalogue's files.
var ErrNoMatch = errors.New("nothing in the listing matches the catalogue")

// sampledEntries is the number of listing entries sampled to find the base of the listing's relative paths.
const sampledEntries = 50_000

// pathMapping detects how the paths in a listing file correspond to the catalogue's paths: their
// base folder and their padding.
type pathMapping struct {
	// bases are the folders with which relative paths may begin, such as rucio/. The first is "".
	bases []string
	// sample holds the first relative paths of the listing. hits counts, for each base, the catalogue
	// paths found in sample.
	sample map[string]bool
	hits   []int
	// base is the entry of bases with the most hits.
	base string
	// padded holds the catalogue's paths that really end in white space.
	padded map[string]bool
}

func newPathMapping(roots folders, head []listing.Entry) *pathMapping {
	s := &pathMapping{bases: []string{""}, sample: map[string]bool{}, padded: map[string]bool{}}
	for _, e := range head {
		if !strings.HasPrefix(e.Path, "/") {
			s.sample[cleanPath(trimPadding(e.Path))] = true
		}
	}
	// Also try /rucio/, because Rucio's auditor always accepts listings with that base.
	for _, folder := range append(slices.Clone(roots), "/rucio/") {
		for _, rest, _ := strings.Cut(folder, "/"); rest != ""; _, rest, _ = strings.Cut(rest, "/") {
			s.bases = append(s.bases, rest)
		}
	}
	s.hits = make([]int, len(s.bases))
	return s
}

func trimPadding(path string) string { return strings.TrimRight(path, " \t\r") }

// countMatches counts, for each candidate base, whether a path from the catalogue occurs in the
// sample of the listing.
func (s *pathMapping) countMatches(path string) {
	if trimPadding(path) != path {
		s.padded[path] = true
	}
	for i := 0; i < len(s.bases) && len(s.sample) > 0; i++ {
		if s.sample[s.bases[i]+path] {
			s.hits[i]++
		}
	}
}

// chooseBase picks the base with the most matches. Call it after the whole catalogue has been read.
func (s *pathMapping) chooseBase() { s.base = s.bases[slices.Index(s.hits, slices.Max(s.hits))] }

// readListed adds the records of the catalogue and of a listing in a file. It reads a sample of the
// listing, then the catalogue, then the rest, because the catalogue's paths reveal the listing's base
// folder.
func (c *check) readListed(ctx context.Context, add func(record) error) error {
	from, err := dump.Open(c.ListingName)
	if err != nil {
		return err
	}
	defer from.Close()
	var head []listing.Entry
	var failed error // an error from reading the catalogue, not from a line of the listing
	begin := func() error {
		c.mapping = newPathMapping(c.folders, head)
		c.measures = slices.ContainsFunc(head, func(e listing.Entry) bool { return measureOf(&e) != measure{} })
		if failed = c.readCatalogues(ctx, add, func() error { return nil }); failed != nil {
			return failed
		}
		c.mapping.chooseBase()
		c.beginStep(stepStorage)
		for _, e := range head {
			if err := c.addListed(&e, add); err != nil {
				return err
			}
		}
		head = nil
		return nil
	}
	err = listing.Read(c.ListingName, from, func(e listing.Entry) error {
		if c.mapping != nil {
			return c.addListed(&e, add)
		}
		if head = append(head, e); len(head) < sampledEntries {
			return nil
		}
		return begin()
	})
	if err == nil && c.mapping == nil {
		err = begin()
	}
	return cmp.Or(failed, err)
}

// addListed adds the records for one entry of a listing file.
func (c *check) addListed(e *listing.Entry, add func(record) error) error {
	if e.IsDir {
		return nil
	}
	path := e.Path
	if base := c.mapping.base; base != "" && !strings.HasPrefix(path, "/") {
		rest, found := strings.CutPrefix(strings.TrimPrefix(path, "./"), base)
		if !found {
			if cleanPath(path)+"/" != base {
				c.summary.Elsewhere++
			}
			return nil
		}
		path = "./" + rest
	}
	if trimmed := trimPadding(path); trimmed != path {
		if relative, _, _ := c.folders.relativePath(path); !c.mapping.padded[relative] {
			path = trimmed
		}
	}
	relative, err := c.addStored(storage.File{Path: path}, add)
	if err != nil || relative == "" {
		return err
	}
	if e.Unusable {
		c.summary.Uncompared++
	}
	if m := measureOf(e); m != (measure{}) {
		return add(m.toRecord(relative, listedMeasure))
	}
	return nil
}

// formatExamples formats an example path from the listing and one from the catalogue, for error
// messages.
func (c *check) formatExamples() string {
	return fmt.Sprintf("\n  the listing has:   %.300q\n  the catalogue has: %.300q, below %s\n", c.listedPath, c.knownPath, strings.Join(c.folders, " or "))
}

// checkMatched fails if no file of a listing file is in the catalogue, because the listing's format
// or folder is then wrong. It does not check a live listing: that storage can really have lost
// everything.
func (c *check) checkMatched() error {
	if c.ListingName == "" || c.matched || c.summary.Replicas == 0 {
		return nil
	}
	return fmt.Errorf("%s: %w of %s, so nothing was done:%smake sure that the listing is of this RSE and in a known form, and name the folder of the RSE in it with --prefix",
		c.ListingName, ErrNoMatch, c.RSE, c.formatExamples())
}
