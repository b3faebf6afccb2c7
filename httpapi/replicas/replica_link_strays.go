package replicas

import (
	"bytes"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// At a non-deterministic RSE, did.PFNFinder compares paths after it has decoded both again and again. But in a scope whose
// names are paths, "a b" and "a%20b" are two files. A match strays if it takes a URL of one for the other. At any
// RSE, it also strays if it takes the escaped path of a signed URL literally.

var anyEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)

// strayCheck recognizes the matches that stray. Each request needs a new one.
type strayCheck struct {
	v      kv.View
	owners *rse.PrefixIndex
	// respelt has the last segment, in normalized form, of each stored path that is not normalized. It is nil if there are
	// too many.
	respelt map[string]bool
}

// newStrayCheck returns a check for a number of texts. It reads at most one record more than there are texts.
func newStrayCheck(v kv.View, texts int) (*strayCheck, error) {
	index, err := sharedLinkIndex(v)
	if err != nil {
		return nil, err
	}
	c := &strayCheck{v: v, owners: &index.prefixes, respelt: map[string]bool{}}

	table, read := []byte{kv.TablePlainPath}, 0
	err = v.Scan(table, kv.PrefixEnd(table), func(key, _ []byte) (bool, error) {
		read++
		if read > texts {
			c.respelt = nil
			return false, nil
		}

		_, rest, err := kv.ParseID(key[len(table):])
		plain, _, _ := bytes.Cut(rest, []byte{0})
		c.respelt[lastSegment(string(plain))] = true
		return true, err
	})
	return c, err
}

// mayStray reports whether the match of a text can stray. It reads nothing, so that ordinary PFNs are not looked up twice.
func (c *strayCheck) mayStray(text string) bool {
	hasEscape := strings.Contains(text, "%")
	if hasEscape && isSigned(text) {
		return true
	}

	if !hasEscape && !c.mayBeRespelt(text) {
		return false
	}

	owners, _ := c.owners.Find(text)
	return slices.ContainsFunc(owners, func(element *rse.RSE) bool { return !element.Deterministic })
}

// mayBeRespelt reports whether a text without an escape may have the normalized form of a path that is stored otherwise.
func (c *strayCheck) mayBeRespelt(text string) bool {
	switch {
	case c.respelt == nil:
		return true
	case len(c.respelt) == 0:
		return false
	}

	name := lastSegment(text)
	return c.respelt[name] || name == "" || name == "." || name == ".." || strings.Contains(text, "?")
}

func lastSegment(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

// strays reports whether did.PFNFinder has matched a file whose path is neither that of the text, nor that path decoded once.
// As a PFN wins over a link, the decoded path counts only if no file has the text's own.
func (c *strayCheck) strays(text string, matched did.FullName) (bool, error) {
	if !c.mayStray(text) {
		return false, nil
	}
	isLiteral, err := account.HasPathNames(c.v, matched.Scope)
	if err != nil {
		return false, err
	}
	if !isLiteral {
		return false, nil
	}

	isSimilar := false
	owners, _ := c.owners.Find(text)
	for _, element := range owners {
		stored, found, err := did.FilePath(c.v, element, matched.Scope, matched.Name)
		if err != nil {
			return false, err
		}
		if !found {
			continue
		}

		for _, path := range pathsOf(element, text) {
			mayBeLiteral := !isSigned(text) || strings.Contains(path, "?") // a name may end like a signature
			fitsDecoded := decodedOnce(path) == names.LiteralPath(stored)
			switch {
			case mayBeLiteral && names.LiteralPath(path) == names.LiteralPath(stored):
				return false, nil
			case mayBeLiteral && fitsDecoded:
				return c.hasOtherAt(element, path, matched)
			case fitsDecoded:
				return false, nil
			}
			isSimilar = isSimilar || names.PlainPath(path) == names.PlainPath(stored)
		}
	}
	return isSimilar, nil
}

// hasOtherAt reports whether a path leads to another file than the matched one, once its extra slashes are removed.
func (c *strayCheck) hasOtherAt(element *rse.RSE, path string, matched did.FullName) (bool, error) {
	file, found, err := did.FileAtPath(c.v, element.ID, names.LiteralPath(path))
	if !found {
		return false, err
	}

	scope, err := kv.ScopeName(c.v, file.Scope)
	return did.FullName{Scope: scope, Name: file.Name} != matched, err
}

// isSigned reports whether a text is a signed URL. The path of such a URL is always escaped.
func isSigned(text string) bool {
	return strings.HasPrefix(text, "https://") && strings.Contains(text, "?") && signatureSuffix.MatchString(text)
}

// pathsOf returns the path of a text at an RSE, without and with what may be a query.
func pathsOf(element *rse.RSE, text string) []string {
	path, _ := element.PathOfPFN(text, true)
	if !strings.Contains(text, "?") {
		return []string{path}
	}

	whole, _ := element.WholePathOfPFN(text)
	return []string{path, whole}
}

// decodedOnce returns a path as a web server reads it.
func decodedOnce(path string) string {
	path = anyEscape.ReplaceAllStringFunc(path, func(escape string) string { // a client may leave a lone % as it is
		character, _ := url.PathUnescape(escape)
		return character
	})
	return names.LiteralPath(path)
}
