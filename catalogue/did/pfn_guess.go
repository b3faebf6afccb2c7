package did

import (
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// If the digits in a path at an RSE with the algorithm "hash" fit no name, PFNFinder takes the path's last segment for
// the name. We call that a guess, because an unrelated file may have this name. Apply accepts guesses, as it did in
// every release, so handlers must keep their PFNs from it.

var percentEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)

// IsGuess reports whether the path is not the matched file's own, and does not have the form scope/name or
// scope/xx/yy/name without an escape either. It is false unless the RSE has the algorithm "hash".
func (m *PFNMatch) IsGuess() bool { return m.RSE != nil && isGuessAt(m.RSE, m.path) }

// MayGuess reports whether the match of a PFN can be a guess. It looks up no file.
func (f *PFNFinder) MayGuess(pfn string) (bool, error) {
	candidates, err := f.findCandidates(pfn)
	return slices.ContainsFunc(candidates, func(m PFNMatch) bool { return m.IsGuess() || isGuessAt(m.RSE, m.whole) }), err
}

func isGuessAt(element *rse.RSE, path string) (isGuess bool) {
	if path == "" || element.SharesPaths() || hasPlainForm(path) {
		return false
	}

	_, _ = element.FilesAt(path, true, func(scope, name string) bool { // it fails only for templates
		isGuess = !slices.Equal(segmentsOf(path), segmentsOf(element.Path(scope, name)))
		return false
	})
	return isGuess
}

// hasPlainForm reports whether a path is scope/name or scope/xx/yy/name, without an escape. An escaped name may be the
// link of another file.
func hasPlainForm(path string) bool {
	if strings.Contains(path, "%") && percentEscape.MatchString(path) {
		return false
	}

	parts := strings.Split(strings.TrimLeft(path, "/"), "/")
	hasDigits := len(parts) == 4 && len(parts[1]) == 2 && len(parts[2]) == 2
	return len(parts) == 2 || hasDigits
}

// segmentsOf splits a path. Several slashes count as one.
func segmentsOf(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
}
