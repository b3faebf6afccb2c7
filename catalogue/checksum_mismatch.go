package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// checkAttachedFile returns CodeFileMismatch if an attachment contradicts what the catalogue knows about the file.
func checkAttachedFile(child *command.Child, d *did.DID) error {
	f := child.File
	switch {
	case child.HasBytes && f.Bytes != d.Bytes:
		return command.Errorf(command.CodeFileMismatch, "bytes mismatch for '%s:%s': %d!=%d", f.Scope, f.Name, f.Bytes, d.Bytes)
	case f.Adler32 != "" && !unicode15.EqualFold(f.Adler32, d.Adler32):
		return command.Errorf(command.CodeFileMismatch, "adler32 mismatch for '%s:%s': %s!=%s", f.Scope, f.Name, f.Adler32, d.Adler32)
	case f.Md5 != "" && !unicode15.EqualFold(f.Md5, d.MD5):
		return command.Errorf(command.CodeFileMismatch, "md5 mismatch for '%s:%s': %s!=%s", f.Scope, f.Name, f.Md5, d.MD5)
	case f.Sha256 != "" && d.SHA256 == "":
		// Releases ignored a sha256 in some attachments, so a file that has none is still accepted.
		return names.CheckChecksums(f)
	case f.Sha256 != "" && !unicode15.EqualFold(f.Sha256, d.SHA256):
		return command.Errorf(command.CodeFileMismatch, "sha256 mismatch for '%s:%s': %s!=%s", f.Scope, f.Name, f.Sha256, d.SHA256)
	}
	return nil
}

// checkKnown returns CodeFileMismatch if the size or a checksum in the registration f differs from the file's
// record d. If unsized is set, the request gave no size, and sizes are not compared. A checksum is compared
// only if both f and d have it.
func checkKnown(f *command.NewFile, d *did.DID, unsized bool) error {
	differs := func(known, given string) bool {
		return known != "" && given != "" && !unicode15.EqualFold(known, given)
	}
	switch {
	case d.Bytes != f.Bytes && !unsized:
		return command.Errorf(command.CodeFileMismatch, "File %s:%s is known with %d bytes, not %d", f.Scope, f.Name, d.Bytes, f.Bytes)
	case differs(d.Adler32, f.Adler32):
		return command.Errorf(command.CodeFileMismatch, "File %s:%s is known with adler32 %s, not %s", f.Scope, f.Name, d.Adler32, f.Adler32)
	case differs(d.MD5, f.Md5):
		return command.Errorf(command.CodeFileMismatch, "File %s:%s is known with md5 %s, not %s", f.Scope, f.Name, d.MD5, f.Md5)
	case differs(d.SHA256, f.Sha256):
		return command.Errorf(command.CodeFileMismatch, "File %s:%s is known with sha256 %s, not %s", f.Scope, f.Name, d.SHA256, f.Sha256)
	}
	return nil
}
