package rucio

import (
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

// AppendDIDName appends the JSON fields scope and name, with a prefix before each key.
func AppendDIDName(b []byte, prefix, scope, name string) []byte {
	b = append(append(append(b, '"'), prefix...), `scope": `...)
	b = AppendJSONString(b, scope)
	b = append(append(append(b, `, "`...), prefix...), `name": `...)
	return AppendJSONString(b, name)
}

// AppendFileSums appends size and checksums of a file, nulls for a collection.
func AppendFileSums(b []byte, d *did.DID) []byte {
	if d.Type != command.TypeFile {
		return append(b, `, "bytes": null, "adler32": null, "md5": null`...)
	}
	b = AppendUint(append(b, `, "bytes": `...), d.Bytes)
	b = AppendJSONStringOrNull(append(b, `, "adler32": `...), d.Adler32)
	b = AppendJSONStringOrNull(append(b, `, "md5": `...), d.MD5)
	return AppendSHA256(b, d.SHA256)
}

// AppendSHA256 appends the JSON field sha256, unless sum is empty. Rucio has no such field, so it is never null.
func AppendSHA256(b []byte, sum string) []byte {
	if sum == "" {
		return b
	}
	return AppendJSONString(append(b, `, "sha256": `...), sum)
}

// AppendUint appends a number in decimal digits.
func AppendUint(b []byte, n uint64) []byte { return strconv.AppendUint(b, n, 10) }

// AppendRaw appends JSON text, or null if it is empty.
func AppendRaw(b []byte, raw string) []byte {
	if raw == "" {
		raw = "null"
	}
	return append(b, raw...)
}
