package catalogue

import (
	"cmp"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// planChecksumCorrection plans the correction of a file's checksums if an administrator sets the metadata keys
// adler32 or md5. It returns the remaining metadata to set. For any other account, or below feature level 11, it
// returns set unchanged, so the two keys are refused later as reserved.
func (c *didChanges) planChecksumCorrection(d *changedDID, set command.Metadata) (rest command.Metadata, err error) {
	if cmp.Or(set.Get("adler32"), set.Get("md5")) == "" || d.did.Type != command.TypeFile {
		return set, nil
	}
	if reached, err := kv.Reached(c.v, kv.Level11); err != nil || !reached {
		return set, err
	}
	if admin, err := account.IsAdmin(c.v, c.at.Issuer); err != nil || !admin {
		return set, err
	}
	if d.corrected.Adler32, err = checksumIn(set, "adler32", 8, d.did.Adler32); err == nil {
		d.corrected.MD5, err = checksumIn(set, "md5", 32, d.did.MD5)
	}
	return set.Without("adler32", "md5"), err
}

// planSHA256Drop plans to remove a file's SHA-256 if the key to delete is changes.KeySHA256, since feature level 14.
// It returns false if the key is to be treated as any other.
func (c *didChanges) planSHA256Drop(d *changedDID, key string) (planned bool, err error) {
	if key != changes.KeySHA256 || d.did.SHA256 == "" {
		return false, nil
	}
	reached, err := kv.Reached(c.v, kv.Level14)
	if err != nil {
		return false, err
	}
	if !reached {
		return false, nil
	}
	admin, err := account.IsAdmin(c.v, c.at.Issuer)
	switch {
	case err != nil:
		return false, err
	case !admin:
		return false, command.Errorf(command.CodeAccessDenied, "only an administrator can drop the SHA-256 of '%s'", d.ref.Name)
	case cmp.Or(d.did.Adler32, d.did.MD5, d.corrected.Adler32, d.corrected.MD5) == "":
		return false, command.Errorf(command.CodeUnsupportedOperation, "the SHA-256 of '%s' cannot be dropped: it is the file's only checksum. "+
			"If it is wrong, delete the file's replicas from the catalogue, which keeps the stored files, and register them again. "+
			"The file then loses its metadata, and leaves its datasets", d.ref.Name)
	}
	d.dropsSHA256 = true
	return true, nil
}

// checksumIn returns the value of a key as a lower-case checksum. It returns "" if the key is
// absent or the checksum equals known, and refuses a value that is not a checksum.
func checksumIn(set command.Metadata, key string, digits int, known string) (string, error) {
	value, given := set.Find(key)
	text, isText := did.TextOf(value)
	if given && (!isText || !names.IsHex(text, digits)) {
		return "", command.Errorf(command.CodeInvalidMetadata, "the metadata key '%s' must be a text of %d hexadecimal digits, not %.80s", key, digits, value)
	}
	if !given || strings.EqualFold(text, known) {
		return "", nil
	}
	return strings.ToLower(text), nil
}
