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
	// decoded samples the paths that are listed only with padding, quotation marks or escapes, in a table that could be
	// read without its header. Unless the catalogue has one of them, that table has its paths as they are.
	decoded pathSample
	// base is the leading folder of the listing's relative paths: the candidate in bases with which the most
	// catalogue paths were found in the listing.
	base         string
	usesFallback bool
	// literal holds the catalogue's paths that a listing could be taken to pad, quote or escape. For all other paths,
	// it does so. hasEscapes is set if the listing has URLs with escapes.
	literal    map[string]bool
	hasEscapes bool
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

	s.paths, s.fallbacks = newPathSample(len(s.bases)), newPathSample(len(s.bases))
	var places []listing.Place
	for _, r := range head {
		s.paths.add(roots, r.Path)
		s.fallbacks.add(roots, r.Fallback.Path)
		s.hasEscapes = s.hasEscapes || strings.ContainsAny(r.Written+r.Fallback.Written, "%?")
		places = append(places, placeOf(&r), r.Fallback)
	}

	s.sampleDecoded(places)
	return s
}

func placeOf(r *listing.Row) listing.Place {
	return listing.Place{Path: r.Path, Written: r.Written, Literal: r.Literal}
}

func (s *pathMapping) sampleDecoded(places []listing.Place) {
	isPlain := map[string]bool{}
	for _, place := range places {
		isPlain[place.Path] = isPlain[place.Path] || place.Literal == ""
	}

	s.decoded = newPathSample(len(s.bases))
	for path, plain := range isPlain {
		if !plain {
			s.decoded.add(s.roots, path)
		}
	}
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

// count checks whether a path from the catalogue occurs in the sample, once with each candidate leading folder in
// front of it, and counts the hits per candidate.
func (s *pathSample) count(bases []string, path string) {
	s.matches = s.matches || s.absolute[path]
	for i := 0; i < len(bases) && len(s.relative) > 0; i++ {
		if s.relative[bases[i]+path] {
			s.hits[i]++
			s.matches = true
		}
	}
}

func trimPadding(path string) string { return strings.TrimRight(path, " \t\r") }

// countMatches compares a path from the catalogue with the samples.
func (s *pathMapping) countMatches(path string) {
	if listing.MayBeMisread(path) || (s.hasEscapes && strings.ContainsAny(path, "%?")) {
		s.literal[path] = true
	}
	s.paths.count(s.bases, path)
	s.fallbacks.count(s.bases, path)
	s.decoded.count(s.bases, path)
}

// choose decides which column has the paths, and which leading folder they have. Call it after the whole catalogue
// has been read. The fallback counts only if the first column matches nothing, or it would hide moved files.
func (s *pathMapping) choose() {
	hits := s.paths.hits
	s.usesFallback = !s.paths.matches && s.fallbacks.matches
	if s.usesFallback {
		hits = s.fallbacks.hits
	}
	s.base = s.bases[slices.Index(hits, slices.Max(hits))]
}

// choosePath returns the path of a row, and another one that it may mean. Each is "" if there is none.
func (s *pathMapping) choosePath(r *listing.Row) (path, other string) {
	place := placeOf(r)
	if s.usesFallback || place == (listing.Place{}) {
		place = cmp.Or(r.Fallback, place)
	}

	switch {
	case s.literal[s.cataloguePath(place.Written)]:
		return place.Written, ""
	case place.Literal != "" && !s.decoded.matches:
		return place.Literal, place.Path
	case r.Fallback.Path != "" && s.cataloguePath(place.Path) == "": // such as the URL of a mirror
		return place.Path, r.Fallback.Path
	}
	return place.Path, place.Written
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
