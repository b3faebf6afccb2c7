package rule

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

// isInPlace reports whether an RSE is an existing folder that was catalogued in place. It is always false below feature level 10.
func (s *rseSelector) isInPlace(element *rse.RSE) bool {
	value, _ := element.Attribute(rseattr.InPlace)
	return s.level10 && value == "true"
}

// reservedFor returns the only scopes, each as SCOPE:*, whose files a rule may copy to an RSE that is a folder
// catalogued in place. Paths in such a folder omit the scope, so files of other scopes would mix with the
// folder's own files. It returns nil if the RSE has no such restriction, or if the rule's expression names the
// RSE explicitly.
func (s *rseSelector) reservedFor(r *Rule, element *rse.RSE) []string {
	scopes, found := element.Attribute(rseattr.InPlaceFor)
	if !found || !s.isInPlace(element) {
		return nil
	}
	if terms := strings.FieldsFunc(r.Expression, func(c rune) bool { return strings.ContainsRune(`|&\() `, c) }); slices.Contains(terms, element.Name) {
		return nil
	}
	return strings.Split(scopes, ",")
}

// withoutReserved drops the candidate RSEs that are reserved for scopes other than the files' scope, unless
// they already hold all the files. It returns CodeInsufficientTargetRSEs if fewer candidates than copies
// remain.
func (c *chooser) withoutReserved(candidates []candidate, u *fileGroup) ([]candidate, error) {
	if !slices.ContainsFunc(candidates, func(one candidate) bool { return one.reserved != nil }) {
		return candidates, nil
	}
	scope, err := kv.ScopeName(c.view, u.ref.Scope)
	if err != nil {
		return nil, err
	}
	var open []candidate
	var first string
	for _, one := range candidates {
		if one.reserved == nil || slices.Contains(one.reserved, scope+":*") || u.present[one.ID] >= max(u.size, 1) {
			open = append(open, one)
		} else if first == "" {
			first = one.Name
		}
	}
	if len(open) < c.copies {
		return nil, command.Errorf(command.CodeInsufficientTargetRSEs, "Only %d of %d copies have an RSE, because %s is a catalogued folder of "+
			"other scopes than %s. Add another RSE, or name the folder's RSE in the expression.", len(open), c.copies, first, scope)
	}
	return open, nil
}
