package changes

import (
	"bytes"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// appendDeletion appends the cause of an event that has a Deletion, and the values of the deleted record.
func appendDeletion(b []byte, e *changes.Event) []byte {
	d := e.Deletion
	b = appendTexts(b, []textField{
		{`,"cause":`, d.Cause.String()},
		{`,"adler32":`, d.Adler32},
		{`,"md5":`, d.MD5},
		{`,"sha256":`, d.SHA256},
		{`,"path":`, d.Path},
	})

	isFile := e.Kind == changes.DIDDeleted && e.DID == command.TypeFile
	if isFile || e.Kind == changes.ReplicaDeleted {
		b = strconv.AppendUint(append(b, `,"bytes":`...), d.Bytes, 10)
	}
	if d.Tombstone != 0 {
		b = appendFeedTime(append(b, `,"tombstone":`...), time.UnixMicro(d.Tombstone))
	}
	if d.Created != 0 {
		b = appendFeedTime(append(b, `,"created_at":`...), time.UnixMicro(d.Created))
	}
	if len(d.Meta) > 0 {
		b = appendMetadata(append(b, `,"meta":`...), d.Meta)
	}

	if d.Doubted {
		b = append(b, `,"doubted":true`...)
	}
	if d.Emptied {
		b = append(b, `,"emptied":true`...)
	}
	if d.Incomplete {
		b = append(b, `,"incomplete":true`...)
	}
	return b
}

// appendMetadata appends stored metadata as a JSON object on one line, with times in a form that a registration accepts.
func appendMetadata(b []byte, meta command.Metadata) []byte {
	b = append(b, '{')
	start := len(b)

	for key, value := range meta.All() {
		if len(b) > start {
			b = append(b, ',')
		}
		b = append(rucio.AppendJSONString(b, string(key)), ':')

		if field, isDefined := did.FindShown(string(key)); isDefined && field.Kind == did.MetaTime {
			micros, _ := strconv.ParseInt(string(value), 10, 64) // apply stores only integers under these keys
			b = appendFeedTime(b, time.UnixMicro(micros))
			continue
		}

		// In JSON, a line break can only be white space.
		for part := range bytes.FieldsFuncSeq(value, func(r rune) bool { return r == '\n' || r == '\r' }) {
			b = append(b, part...)
		}
	}
	return append(b, '}')
}
