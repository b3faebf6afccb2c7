package did

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// Checksums holds the checksums of a file. An unknown one is "".
type Checksums struct{ Adler32, MD5, SHA256 string }

// ChecksumsOf returns the checksums in the record of a file.
func ChecksumsOf(d *DID) Checksums { return Checksums{d.Adler32, d.MD5, d.SHA256} }

// ChecksumsIn returns the checksums that a request gives for a file.
func ChecksumsIn(f *command.NewFile) Checksums { return Checksums{f.Adler32, f.Md5, f.Sha256} }

// keyedChecksum is a checksum with the key of its events in the change feed.
type keyedChecksum struct{ key, value string }

func (c Checksums) keyed() [3]keyedChecksum {
	return [...]keyedChecksum{{"adler32", c.Adler32}, {"md5", c.MD5}, {changes.KeySHA256, c.SHA256}}
}

// Contradict reports whether one of the checksums differs from the one that the catalogue has for the file.
func (c Checksums) Contradict(d *DID) bool {
	differs := func(known, given string) bool {
		return known != "" && given != "" && !unicode15.EqualFold(known, given)
	}
	return differs(d.Adler32, c.Adler32) || differs(d.MD5, c.MD5) || differs(d.SHA256, c.SHA256)
}

// SharesKindWith reports whether c has a checksum of a kind that the catalogue has for the file.
func (c Checksums) SharesKindWith(d *DID) bool { return c.Missing(d) != c }

// Strongest returns c without its Adler-32, unless that is its only checksum. Small files of one size often have
// the same Adler-32, so it cannot tell two contents of a file apart.
func (c Checksums) Strongest() Checksums {
	if c.MD5 != "" || c.SHA256 != "" {
		c.Adler32 = ""
	}
	return c
}

// HasStrongKindOf reports whether c has a checksum of one of the strongest kinds that the catalogue has for the
// file. It compares no values.
func (c Checksums) HasStrongKindOf(d *DID) bool {
	known := ChecksumsOf(d).Strongest()
	return (c.Adler32 != "" && known.Adler32 != "") || (c.MD5 != "" && known.MD5 != "") || (c.SHA256 != "" && known.SHA256 != "")
}

// Kinds names the kinds of the checksums in c as requests name them, as in "adler32 or md5".
func (c Checksums) Kinds() string {
	var kinds []string
	for _, sum := range [...]keyedChecksum{{"adler32", c.Adler32}, {"md5", c.MD5}, {"sha256", c.SHA256}} {
		if sum.value != "" {
			kinds = append(kinds, sum.key)
		}
	}
	return strings.Join(kinds, " or ")
}

// Missing returns the checksums in c that the catalogue's record d of the file lacks. The others are "".
func (c Checksums) Missing(d *DID) Checksums {
	if d.Adler32 != "" {
		c.Adler32 = ""
	}
	if d.MD5 != "" {
		c.MD5 = ""
	}
	if d.SHA256 != "" {
		c.SHA256 = ""
	}
	return c
}

// Fill gives a file the checksums that it lacks.
func (c Checksums) Fill(d *DID) {
	d.Adler32, d.MD5, d.SHA256 = cmp.Or(d.Adler32, c.Adler32), cmp.Or(d.MD5, c.MD5), cmp.Or(d.SHA256, c.SHA256)
}

// Note emits a change feed event for each checksum in c, which has been added to the file record d. It updates d's
// revision and modification time, so the caller must store d.
func (c Checksums) Note(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID) {
	for _, sum := range c.keyed() {
		if sum.value != "" {
			d.Revision = tx.Note(at, changes.Change{Kind: changes.DIDChanged, Ref: ref, Key: sum.key, Value: strconv.Quote(sum.value)})
			d.Updated = at.Time
		}
	}
}

// NoteDropped emits a change feed event for each checksum in c that the file record d no longer has, since feature
// level 13. The caller must store d.
func (c Checksums) NoteDropped(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID) error {
	notes, err := kv.Reached(tx, kv.Level13)
	if err != nil {
		return err
	}
	if !notes {
		return nil
	}

	for _, sum := range c.Missing(d).keyed() {
		if sum.value != "" {
			d.Revision = tx.Note(at, changes.Change{Kind: changes.DIDChanged, Ref: ref, Key: sum.key})
		}
	}
	return nil
}
