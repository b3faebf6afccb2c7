package command

import (
	"math"
	"strings"
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// textLimits lists the maximum length, in characters, of every text field of the commands. A field is listed by its
// name, or as Message.field if other messages use the name differently. A command may store one text for each of 10,000
// items, so give a new field the lowest limit that is enough.
//
// The limits apply to clients and nodes alike. Since feature level 9, apply checks them too, so they may only be changed with
// a feature level.
var textLimits = []struct {
	longest int
	fields  string
}{
	// The length limits of these fields are the same as in Rucio. Their values come from users, and no HTTP
	// handler checks their length.
	{255, "reason schemes hosts folder_expression"},
	{1024, "password_hash previous_hash root_password folders"},
	// The HTTP handlers enforce lower length limits for these fields, with their own error messages. Package names
	// defines those limits.
	{16 << 10, `name new_name type email status account key value identity token_id id scope adler32 md5 sha256 pfn pfns path paths rse rse_id rses
		stuck server_id leader node http_address version root_identity root_email key_id weight subscription activity comment meta filter rules
		rse_expression source_expression exclude_expression overridden source destination rse_type city region_code country_name continent
		time_zone isp asn qos_class lfn2pfn_algorithm scheme hostname prefix impl extended_attributes`},
	// These fields need no length limit here. The metadata of a DID has a limit on its total size, and the failure
	// reason in a mover's report is truncated.
	{MaxDecoded, "MetaEntry.key MetaEntry.value SetEntry.key SetEntry.value SetMetaEntry.key SetMetaEntry.value DIDMetadata.delete JobReport.reason TrashReport.reason"},
}

// textLimit returns the limit of a field, or false if textLimits does not have it.
func textLimit(field protoreflect.FieldDescriptor) (longest int, found bool) {
	name := string(field.Name())
	for _, wanted := range [...]string{string(field.Parent().Name()) + "." + name, name} {
		for _, row := range textLimits {
			for known := range strings.FieldsSeq(row.fields) {
				if known == wanted {
					return row.longest, true
				}
			}
		}
	}
	return 0, false
}

// Texts checks an encoded protobuf message for string fields that exceed their length limits. It skips fields
// shorter than the message's lowest limit, so checking bulk commands is cheap. A Texts never changes and is safe
// for concurrent use.
type Texts struct {
	lowest int // the lowest length limit of any field in the message
	fields []textField
}

// textField is a string field, or a message field that contains strings.
type textField struct {
	name    string
	longest int // the field's length limit: shorter values need no check
	message *Texts
}

// TextsOf returns the checker of text lengths for one of this package's protobuf messages.
func TextsOf(message protoreflect.MessageDescriptor) *Texts { return allTexts()[message.FullName()] }

// allTexts returns the checkers of text lengths for all messages, by name. The map is built once and never changes.
var allTexts = sync.OnceValue(func() map[protoreflect.FullName]*Texts {
	all := map[protoreflect.FullName]*Texts{}
	protoregistry.GlobalFiles.RangeFilesByPackage("dapple.command", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Messages().Len() {
			addTexts(all, f.Messages().Get(i))
		}
		return true
	})
	return all
})

// addTexts adds the limits of a message and of its nested messages to all. No message contains itself.
func addTexts(all map[protoreflect.FullName]*Texts, message protoreflect.MessageDescriptor) *Texts {
	if known := all[message.FullName()]; known != nil {
		return known
	}
	t := &Texts{lowest: math.MaxInt}
	fields := message.Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		f := textField{name: string(field.Name()), longest: math.MaxInt}
		switch field.Kind() {
		case protoreflect.StringKind:
			f.longest, _ = textLimit(field)
		case protoreflect.MessageKind:
			f.message = addTexts(all, field.Message())
			f.longest = f.message.lowest
		}
		if number := int(field.Number()); number >= len(t.fields) {
			t.fields = append(t.fields, make([]textField, number+1-len(t.fields))...)
		}
		t.fields[field.Number()] = f
		t.lowest = min(t.lowest, f.longest)
	}
	all[message.FullName()] = t
	return t
}

// Check returns CodeInvalidObject if the encoding of a message has a text that is too long. It ignores
// malformed input, which the decoder reports.
func (t *Texts) Check(b []byte) error {
	if len(b) <= t.lowest {
		return nil
	}
	for len(b) > 0 {
		number, wire, n := protowire.ConsumeTag(b)
		if n < 0 {
			return nil
		}
		if wire != protowire.BytesType {
			if n += protowire.ConsumeFieldValue(number, wire, b[n:]); n <= 0 || n > len(b) {
				return nil
			}
			b = b[n:]
			continue
		}
		value, size := protowire.ConsumeBytes(b[n:])
		if size < 0 {
			return nil
		}
		b = b[n+size:]
		if int(number) >= len(t.fields) {
			continue
		}
		if f := &t.fields[number]; f.longest > 0 && len(value) > f.longest {
			if err := f.check(value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *textField) check(value []byte) error {
	if f.message != nil {
		return f.message.Check(value)
	}
	if length := utf8.RuneCount(value); length > f.longest {
		return Errorf(CodeInvalidObject, "Problem validating %s: it has %d characters, and %d are allowed", f.name, length, f.longest)
	}
	return nil
}
