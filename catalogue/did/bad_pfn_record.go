package did

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// BadPFN records that a PFN was declared bad or unavailable, although the catalogue knows no replica at it. The
// declared state and the PFN are in the record's key.
type BadPFN struct {
	Account uint32
	Reason  string
	// Created and Expires are log times in microseconds. Expires may be 0 for never.
	Created, Expires int64
}

const badPFNFormat = 1

// AppendBadPFN appends the stored encoding of p to b. ParseBadPFN decodes it.
func AppendBadPFN(b []byte, p *BadPFN) []byte {
	b = binary.AppendUvarint(append(b, badPFNFormat), uint64(p.Account))
	b = binary.AppendVarint(b, p.Created)
	b = binary.AppendVarint(b, p.Expires)
	return kv.AppendString(b, p.Reason)
}

// ParseBadPFN decodes the stored record of a PFN (a replica's URL) that was declared bad or unavailable.
func ParseBadPFN(b []byte) (BadPFN, error) {
	d := kv.NewRecordReader(b, badPFNFormat)
	p := BadPFN{Account: d.Uint32(), Created: d.Varint(), Expires: d.Varint(), Reason: d.Text()}
	return p, d.Done()
}

// BadPFNKey returns the key of the record of a PFN that was declared bad or unavailable. state is the declared
// state.
func BadPFNKey(state byte, pfn string) []byte { return append([]byte{kv.TableBadPFN, state}, pfn...) }
