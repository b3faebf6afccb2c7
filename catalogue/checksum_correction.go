package catalogue

import (
	"cmp"
	"maps"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// planChecksumCorrection plans the correction of a file's checksums if an administrator sets the metadata keys
// adler32 or md5. It returns the remaining metadata to set. For any other account, or below feature level 11, it
// returns set unchanged, so the two keys are refused later as reserved.
func (c *didChanges) planChecksumCorrection(d *changedDID, set map[string]string) (rest map[string]string, err error) {
	if cmp.Or(set["adler32"], set["md5"]) == "" || d.did.Type != command.TypeFile {
		return set, nil
	}
	if reached, err := kv.Reached(c.v, kv.Level11); err != nil || !reached {
		return set, err
	}
	if admin, err := account.IsAdmin(c.v, c.at.Issuer); err != nil || !admin {
		return set, err
	}
	rest = maps.Clone(set)
	if d.corrected.Adler32, err = extractChecksum(rest, "adler32", 8, d.did.Adler32); err == nil {
		d.corrected.MD5, err = extractChecksum(rest, "md5", 32, d.did.MD5)
	}
	return rest, err
}

// extractChecksum deletes a key from set, and returns its value as a lower-case checksum. It returns "" if the key is
// absent or the checksum equals known, and refuses a value that is not a checksum.
func extractChecksum(set map[string]string, key string, digits int, known string) (string, error) {
	value, given := set[key]
	delete(set, key)
	text, isText := did.TextOf(value)
	if given && (!isText || !names.IsHex(text, digits)) {
		return "", command.Errorf(command.CodeInvalidMetadata, "the metadata key '%s' must be a text of %d hexadecimal digits, not %.80s", key, digits, value)
	}
	if !given || strings.EqualFold(text, known) {
		return "", nil
	}
	return strings.ToLower(text), nil
}
