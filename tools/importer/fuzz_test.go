package importer

import (
	"errors"
	"io"
	"math/big"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// itemsOf reads a list in any form. A refused entry is nil.
func itemsOf(pieces ...io.Reader) (items []*item, err error) {
	err = parseOptions{Naming: new(listing.Naming), warn: func(int, string) {}}.readList("in", io.MultiReader(pieces...), func(e entry) error {
		i, refused := e.read()
		if refused != nil {
			i = nil
		}
		items = append(items, i)
		return nil
	})
	return items, err
}

// FuzzList checks that a list says the same however it arrives in pieces. If it breaks off, the import
// fails, and has taken only files that the whole list has too.
func FuzzList(f *testing.F) {
	dumped := dump.Replica{RSE: "ONE", Scope: "s", Name: "a", Checksum: "0cc737eb", Bytes: 7, Created: "2026-01-01 10:00:00", Path: "s/a", Updated: "-", State: "B"}
	for _, text := range []string{
		string(dumped.Append(dumped.Append(nil))),
		strings.ReplaceAll(string(dumped.Append(nil)), "\t", ";"),
		"# files\nscope,name,bytes,adler32,rse,dataset\ns,\"a\",1000,0cc737eb,ONE,s:set\n",
		"+--+\n| SCOPE | NAME | FILESIZE | RSE: REPLICA |\n| s | a | 1.000 kB | ONE: davs://one.example/a |\n",
		`{"scope":"s","name":"a","bytes":1,"replicas":[{"rse":"ONE","state":"BAD"}],"datasets":[{"scope":"s","name":"d"}]}` + "\n",
		`{"scope":"s","name":"a","bytes":1,"rses":{"ONE":["p"]},"states":{"TWO":"A"},"pfns":{"p":{"domain":"zip"}}}`,
		`[{"did":"s:a","size":2e7,"checksum":"1","rse":"ONE","dataset":"set"},{}]`,
		"{\n\"did\":\"s:a\",\"size\":1,\"rse\":\"ONE\"\n}\n",
	} {
		f.Add(text, uint16(len(text)/2))
	}
	broken := errors.New("connection reset")
	f.Fuzz(func(t *testing.T, text string, place uint16) {
		whole, failed := itemsOf(strings.NewReader(text))
		for _, i := range whole {
			require.True(t, i == nil || i.file.Scope != "" && i.file.Name != "" && len(i.replicas)+len(i.meta) > 0, "%+v", i)
		}
		cut := int(place) % (len(text) + 1)
		pieces, err := itemsOf(strings.NewReader(text[:cut]), strings.NewReader(text[cut:]))
		require.Equal(t, failed == nil, err == nil, "%v, in pieces %v", failed, err)
		require.Equal(t, whole, pieces)

		some, err := itemsOf(strings.NewReader(text[:cut]), iotest.ErrReader(broken))
		require.Error(t, err)
		for _, i := range some {
			if i != nil {
				require.Contains(t, whole, i)
			}
		}
	})
}

// FuzzCells reads a text as a size, a checksum and a line of a replica dump. None may change its meaning.
func FuzzCells(f *testing.F) {
	for _, text := range []string{
		"1000", "1.50e3", "20'000'000", "1.234 kB", "1.23457E+11", "adler32:cc737eb", "md5:d41d8cd98f00b204e9800998ecf8427e",
		"ONE\ts\ta\t1\t7\t-\ts/a\t-\tA",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if size, err := units.ParseFileSize(text); err == nil {
			if exact, isNumber := new(big.Rat).SetString(text); isNumber {
				require.Equal(t, exact.RatString(), new(big.Int).SetUint64(size).String())
			}
		}
		if adler32, md5, err := listing.ParseChecksum("", text); err == nil && !listing.IsUnknown(text) {
			adler32 = listing.FullAdler32(adler32)
			require.True(t, (len(adler32) == listing.Adler32Digits && md5 == "") || (adler32 == "" && len(md5) == listing.MD5Digits))
			require.True(t, strings.HasSuffix(text, strings.TrimLeft(adler32+md5, "0")))
			if kind, _, named := strings.Cut(text, ":"); named {
				require.Equal(t, strings.EqualFold(kind, "md5"), md5 != "", "it is taken for the other kind")
			}
		}
		if r, err := dump.ParseReplica(text); err == nil {
			again, err := dump.ParseReplica(strings.TrimSuffix(string(r.Append(nil)), "\n"))
			require.NoError(t, err)
			require.Equal(t, r, again)
		}
	})
}
