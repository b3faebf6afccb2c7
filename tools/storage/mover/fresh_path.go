package mover

import (
	"crypto/rand"
	"path"
	"regexp"
	"strings"
)

// maxStem and maxExtension keep a file name below the 255 bytes that disks allow.
const maxStem, maxExtension = 200, 20

// The greedy start selects the last part, because the name of an uploaded file may contain an earlier one.
var lastPart = regexp.MustCompile(`(?s)^.*\.dapple-([a-z2-7]{16})(?:\.tar)?(?:\.[^./]*)?$`)

// NewFreshPath returns a path for `dapple put --replace` beside plain, with the same extension, such as
// run7/table.dapple-RANDOM.csv. No file has had such a path before, so writing to it overwrites nothing. It is random:
// a path that depends on the content could be that of an outdated copy, which a mover is purging.
func NewFreshPath(plain string) string {
	folder, base := path.Split(plain)
	extension := path.Ext(base)
	if archive := ".tar" + extension; strings.HasSuffix(base, archive) && base != archive { // readers need both parts
		extension = archive
	}
	if len(extension) > maxExtension || extension == base { // .dapple-RANDOM.part would be a temporary file
		extension = ""
	}
	stem := base[:min(len(base)-len(extension), maxStem)]
	return folder + strings.ToValidUTF8(stem, "") + ".dapple-" + strings.ToLower(rand.Text()[:16]) + extension
}

// FreshPart returns the 16 random characters that New has put into a path or PFN, or "" if it has none. They are in lower case.
func FreshPart(pathOrPFN string) string {
	if match := lastPart.FindStringSubmatch(pathOrPFN); match != nil {
		return match[1]
	}
	return ""
}
