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

// sampledEntries is the number of entries of a storage listing that are sampled to detect which leading folder its
// relative paths have, compared with the catalogue's paths.
const sampledEntries = 50_000

// pathMapping detects how the paths in a storage listing file correspond to the catalogue's paths: which leading
// folder the listing adds to them, and whether trailing white space is padding or part of a name.
type pathMapping struct {
	// bases are the candidates for the leading folder, such as rucio/, that the listing's relative paths have and the
	// catalogue's paths lack. The first candidate is "", for no such folder.
	bases []string
	// sample holds the relative paths among the listing's first entries. hits[i] counts the catalogue's paths that
	// occur in sample with the candidate folder bases[i] in front.
	sample map[string]bool
	hits   []int
	// base is the leading folder of the listing's relative paths: the candidate in bases with which the most
	// catalogue paths were found in the listing.
	base string
	// padded holds the catalogue's paths that end in white space. For all other paths, trailing white space in the
	// listing is only padding.
	padded map[string]bool
}

func newPathMapping(roots folders, head []listing.Entry) *pathMapping {
	s := &pathMapping{bases: []string{""}, sample: map[string]bool{}, padded: map[string]bool{}}
	for _, e := range head {
		if !strings.HasPrefix(e.Path, "/") {
			s.sample[cleanPath(trimPadding(e.Path))] = true
		}
	}
	// Besides the RSE's own folders, try /rucio/ as the leading folder of the listing's paths, because Rucio's
	// consistency checker (the auditor) accepts such listings for every RSE.
	for _, folder := range append(slices.Clone(roots), "/rucio/") {
		for _, rest, _ := strings.Cut(folder, "/"); rest != ""; _, rest, _ = strings.Cut(rest, "/") {
			s.bases = append(s.bases, rest)
		}
	}
	s.hits = make([]int, len(s.bases))
	return s
}

func trimPadding(path string) string { return strings.TrimRight(path, " \t\r") }

// countMatches checks whether a path from the catalogue occurs in the sample of the storage listing, once with each
// candidate leading folder in front of it, and counts the hits per candidate.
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

// chooseBase decides which leading folder the listing's relative paths have: the candidate with which the most
// catalogue paths were found in the listing. Call it after the whole catalogue has been read.
func (s *pathMapping) chooseBase() { s.base = s.bases[slices.Index(s.hits, slices.Max(s.hits))] }

// readListed passes the catalogue's replicas and the entries of a storage listing file to add, for comparison. It
// reads a sample of the listing, then the catalogue, then the rest, because the catalogue's paths reveal which
// leading folder the listing's paths have.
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

// addListed passes one file of a storage listing to add, for comparison with the catalogue: its path and, if the
// listing has them, its size and checksums.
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
// To compare sizes and checksums too, use Config.ListingName.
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
