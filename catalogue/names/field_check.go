package names

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// MaxNameBytes is the length of the longest name of a DID that any schema may allow, in bytes.
const MaxNameBytes = 1024

// MaxMetadataKey is the length of the longest metadata key, in bytes.
const MaxMetadataKey = 255

// MaxPFN is the length of the longest PFN or path, in bytes.
const MaxPFN = 4096

const notTextFormat = "Problem validating %s: '%.64s' is no text of 1 to %d bytes without control characters"

// Validate returns CodeInvalidObject for a text that cannot be a name in any schema. what is the field's name
// in the error message.
func Validate(what, name string) error {
	if !ValidName(name, MaxNameBytes) {
		return command.Errorf(command.CodeInvalidObject, notTextFormat, what, name, MaxNameBytes)
	}
	return nil
}

// ValidName reports whether a text is plain (IsPlainText), not empty, and at most longest bytes long.
func ValidName(text string, longest int) bool {
	return text != "" && len(text) <= longest && IsPlainText(text)
}

// IsPlainText reports whether a text is valid UTF-8 without control characters.
func IsPlainText(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			rest := text[i:]
			return utf8.ValidString(rest) && strings.IndexFunc(rest, unicode.IsControl) < 0
		}
	}
	return true
}

// MissingRSE adjusts the error of a failed RSE lookup. At feature level 8 and above, it turns CodeRSENotFound into
// CodeInvalidObject if name is not a valid RSE name. It returns other errors unchanged.
func (s *Schema) MissingRSE(name string, err error) error {
	if s.enforced && command.CodeOf(err) == command.CodeRSENotFound {
		if invalid := s.CheckRSE(name); invalid != nil {
			return invalid
		}
	}
	return err
}

// CheckNewFile refuses a new file with an invalid name, checksum or metadata key, since feature level 8.
func (s *Schema) CheckNewFile(f *command.NewFile) error {
	if err := s.CheckNameAndChecksums(f); err != nil {
		return err
	}
	return s.CheckMetadata(f.MetaRecord)
}

// CheckNameAndChecksums is CheckNewFile without the metadata.
func (s *Schema) CheckNameAndChecksums(f *command.NewFile) error {
	if !s.enforced {
		return nil
	}
	if err := s.CheckDID(command.TypeFile, f.Name); err != nil {
		return err
	}
	if err := s.CheckSegments("name", f.Name); err != nil {
		return err
	}
	return CheckChecksums(f)
}

// CheckChecksums refuses a file with a malformed checksum. Missing checksums are allowed.
func CheckChecksums(f *command.NewFile) error {
	if f.Adler32 != "" && !IsHex(f.Adler32, 8) {
		return command.Errorf(command.CodeInvalidObject, "Problem validating adler32: '%.64s' of %s:%s is not 8 hexadecimal digits", f.Adler32, f.Scope, f.Name)
	}
	if f.Md5 != "" && !IsHex(f.Md5, 32) {
		return command.Errorf(command.CodeInvalidObject, "Problem validating md5: '%.64s' of %s:%s is not 32 hexadecimal digits", f.Md5, f.Scope, f.Name)
	}
	if f.Sha256 != "" && !IsHex(f.Sha256, 64) {
		return command.Errorf(command.CodeInvalidObject, "Problem validating sha256: '%.80s' of %s:%s is not 64 hexadecimal digits", f.Sha256, f.Scope, f.Name)
	}
	return nil
}

// IsHex reports whether a text consists of length hexadecimal digits in either case.
func IsHex(text string, length int) bool {
	for i := range len(text) {
		ch := text[i]
		if (ch < '0' || ch > '9') && (ch|0x20 < 'a' || ch|0x20 > 'f') {
			return false
		}
	}
	return len(text) == length
}

// CheckMetadata calls CheckMetadataKey for each key.
func (s *Schema) CheckMetadata(values command.Metadata) error {
	for key := range values.All() {
		if err := s.CheckMetadataKey(string(key)); err != nil {
			return err
		}
	}
	return nil
}

// CheckMetadataKey returns CodeInvalidMetadata if a metadata key is empty, too long or not plain text, since feature level 8.
func (s *Schema) CheckMetadataKey(key string) error {
	if s.enforced && !ValidName(key, MaxMetadataKey) {
		return command.Errorf(command.CodeInvalidMetadata, "metadata key %s is no text of 1 to %d bytes without control characters",
			unicode15.Quote(key, 40), MaxMetadataKey)
	}
	return nil
}

// CheckQuarantined refuses a quarantined file (one on a storage that is not a registered replica) with an invalid
// path, scope or name. The check applies at feature level 8 and above.
func (s *Schema) CheckQuarantined(f *command.Quarantine_File) error {
	if !s.enforced {
		return nil
	}
	if !ValidName(f.Path, MaxPFN) {
		return command.Errorf(command.CodeInvalidPath, "'%.256s' is no path of a file of at most %d bytes", f.Path, MaxPFN)
	}
	if err := s.CheckSegments("path", f.Path); err != nil {
		return err
	}
	for _, text := range [...]struct{ what, name string }{{"scope", f.Scope}, {"name", f.Name}} {
		if text.name == "" {
			continue // a quarantined file need not have a scope and name
		}
		if err := Validate(text.what, text.name); err != nil {
			return err
		}
	}
	return nil
}

// CheckPath returns CodeInvalidPath if a file's path at an RSE cannot be part of a valid PFN, since feature level 8.
func (s *Schema) CheckPath(path string) error {
	if s.enforced && (!ValidName(path, MaxPFN) || strings.HasSuffix(path, "/")) {
		return command.Errorf(command.CodeInvalidPath, "'%.256s' is no path of a file of at most %d bytes", path, MaxPFN)
	}
	return s.CheckSegments("path", path)
}
