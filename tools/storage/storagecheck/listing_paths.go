package storagecheck

import (
	"cmp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// pathMapping detects how the paths in a storage listing file correspond to the catalogue's paths: which column has
// them, which leading folder the listing adds to them, and whether white space, quotation marks and escapes are part
// of a name.
type pathMapping struct {
	roots folders
	// bases are the candidates for the leading folder, such as rucio/, that the listing's relative paths have and the
	// catalogue's paths lack. The first candidate is "", for no such folder.
	bases []string
	// paths and fallbacks sample the two columns of a table that may have the paths. Other listings have no fallbacks.
	paths, fallbacks pathSample
	// guesses samples the paths with slashes for backslashes, and the PFNs without their escapes. Unless the catalogue
	// has one of them, the listing has such paths as they are.
	guesses pathSample
	// base is the leading folder of the listing's relative paths: the candidate in bases with which the most
	// catalogue paths were found in the listing.
	base         string
	usesFallback bool
	// literal holds the catalogue's paths that a listing could be taken to pad, quote or escape. For all other paths,
	// it does so. A value is false if a sampled row has that path in any case. hasURLs is set if the listing has URLs.
	literal map[string]bool
	hasURLs bool
}

// pathSample holds the paths among a listing's first entries.
type pathSample struct {
	// relative has the paths that are listed so, and absolute has the others, without the RSE's folder.
	relative, absolute map[string]bool
	// hits[i] counts the catalogue's paths that occur in relative with the candidate folder bases[i] in front.
	hits    []int
	matches bool // whether any path of the catalogue occurs
}

func newPathMapping(roots folders, head []listing.Row) *pathMapping {
	s := &pathMapping{roots: roots, bases: []string{""}, literal: map[string]bool{}}
	// Besides the RSE's own folders, try /rucio/ as the leading folder of the listing's paths, because Rucio's
	// consistency checker (the auditor) accepts such listings for every RSE.
	for _, folder := range append(slices.Clone(roots), "/rucio/") {
		for _, rest, _ := strings.Cut(folder, "/"); rest != ""; _, rest, _ = strings.Cut(rest, "/") {
			s.bases = append(s.bases, rest)
		}
	}

	s.paths, s.fallbacks, s.guesses = newPathSample(len(s.bases)), newPathSample(len(s.bases)), newPathSample(len(s.bases))
	for n := range head {
		r := &head[n]
		s.paths.add(roots, r.Path)
		s.fallbacks.add(roots, r.Fallback.Path)
		s.guesses.add(roots, cmp.Or(r.Guess, r.Fallback.Guess))
		s.hasURLs = s.hasURLs || r.Scheme+r.Fallback.Scheme != ""
	}
	return s
}

func newPathSample(bases int) pathSample {
	return pathSample{relative: map[string]bool{}, absolute: map[string]bool{}, hits: make([]int, bases)}
}

func (s *pathSample) add(roots folders, listed string) {
	switch path, _, _ := roots.relativePath(trimPadding(listed)); {
	case path == "":
	case strings.HasPrefix(listed, "/"):
		s.absolute[path] = true
	default:
		s.relative[path] = true
	}
}

// count reports whether a path from the catalogue occurs in the sample, with any candidate leading folder in front of
// it, and counts the hits per candidate.
func (s *pathSample) count(bases []string, path string) (occurs bool) {
	occurs = s.absolute[path]
	for i := 0; i < len(bases) && len(s.relative) > 0; i++ {
		if s.relative[bases[i]+path] {
			s.hits[i]++
			occurs = true
		}
	}
	s.matches = s.matches || occurs
	return occurs
}

func trimPadding(path string) string { return strings.TrimRight(path, " \t\r") }

// countMatches compares a path from the catalogue with the samples.
func (s *pathMapping) countMatches(path string) {
	isListed := s.paths.count(s.bases, path)
	s.fallbacks.count(s.bases, path)
	s.guesses.count(s.bases, path)

	switch {
	case listing.MayBeMisread(path), strings.Contains(path, `\`):
		s.literal[path] = true
	case s.hasURLs && strings.ContainsAny(path, "%?#"):
		s.literal[path] = !isListed // a%20b means "a b" if another row has a%2520b
	}
}

// has reports whether the catalogue has a listed path that could be misread.
func (s *pathMapping) has(listed string) bool {
	_, found := s.literal[s.cataloguePath(listed)]
	return found
}

// choose decides which column has the paths, and which leading folder they have. Call it after the whole catalogue
// has been read. The fallback counts only if the first column matches nothing, or it would hide moved files.
func (s *pathMapping) choose() {
	hits := s.paths.hits
	s.usesFallback = !s.paths.matches && s.fallbacks.matches
	if s.usesFallback {
		hits = s.fallbacks.hits
	}
	for i := range hits {
		hits[i] += s.guesses.hits[i]
	}
	s.base = s.bases[slices.Index(hits, slices.Max(hits))]
}

// choosePlace returns the reading of the column that has a row's path.
func (s *pathMapping) choosePlace(r *listing.Row) *listing.Location {
	if r.Fallback.Path != "" && (s.usesFallback || r.Path+r.Written == "") {
		return &r.Fallback
	}
	return &r.Location
}

// chooseSpare returns the path in a row's second column if its first is outside the RSE's folder, or "".
func (s *pathMapping) chooseSpare(r *listing.Row, place *listing.Location) string {
	if r.Fallback.Path != "" && s.cataloguePath(place.Path) == "" { // such as the URL of a mirror
		return r.Fallback.Path
	}
	return ""
}

// choosePath returns the path of a place, and another one that it may mean. Each is "" if there is none.
func (s *pathMapping) choosePath(place *listing.Location) (path, other string) {
	switch {
	case s.literal[s.cataloguePath(place.Written)] && place.Scheme != "":
		return place.Written, place.Path
	case s.literal[s.cataloguePath(place.Written)]:
		return place.Written, ""
	case place.Guess == "", s.has(place.Path):
		return place.Path, place.Written
	case s.guesses.matches:
		return place.Guess, place.Written
	}
	return place.Path, place.Guess
}

// belowBase removes the leading folder and the padding from a listed path. found is false if a relative path is not
// in that folder.
func (s *pathMapping) belowBase(listed string) (path string, found bool) {
	path = listed
	if s.base != "" && !strings.HasPrefix(path, "/") {
		rest, found := strings.CutPrefix(strings.TrimPrefix(path, "./"), s.base)
		if !found {
			return "", false
		}
		path = "./" + rest
	}

	if trimmed := trimPadding(path); trimmed != path {
		if relative, _, _ := s.roots.relativePath(path); !s.literal[relative] {
			path = trimmed
		}
	}
	return path, true
}

// cataloguePath returns a listed path as the catalogue would have it, or "" if it is not in the RSE's folder.
func (s *pathMapping) cataloguePath(listed string) string {
	if listed == "" {
		return ""
	}

	path, _ := s.belowBase(listed)
	relative, _, _ := s.roots.relativePath(path)
	return relative
}
