package fsm

import (
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/command"
)

// maxShapeDepth is the maximum nesting depth of messages that isWellFormed examines.
const maxShapeDepth = 16

// shape describes the valid encoding of a protobuf message. It finds malformed encodings without decoding them: the
// leader checks every command, and a bulk command has thousands of messages.
type shape struct {
	fields []fieldShape // by field number; unused numbers have kindNone
	since  uint64       // the highest feature level that one of the fields needs, at any depth
}

type fieldShape struct {
	kind    fieldKind
	wire    protowire.Type
	message *shape // valid encoding of the nested protobuf message, if the field holds one
	since   uint64 // the feature level from which every member knows the field
}

type fieldKind uint8

const (
	kindNone fieldKind = iota
	kindScalar
	kindText
	kindBytes
	kindMetadata // bytes that are a command.Metadata
	kindMessage
	kindPacked // packed varints
)

// shapes builds the shapes of messages, each once.
type shapes struct {
	built map[protoreflect.FullName]*shape
	// levelOf returns the feature level that a field needs.
	levelOf func(field protoreflect.FullName) uint64
}

func newShapes(levelOf func(field protoreflect.FullName) uint64) shapes {
	return shapes{built: map[protoreflect.FullName]*shape{}, levelOf: levelOf}
}

func (all shapes) shapeOf(message protoreflect.MessageDescriptor) *shape {
	if s := all.built[message.FullName()]; s != nil {
		return s
	}
	s := &shape{}
	all.built[message.FullName()] = s
	fields := message.Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		if number := int(field.Number()); number >= len(s.fields) {
			s.fields = append(s.fields, make([]fieldShape, number+1-len(s.fields))...)
		}
		f := all.fieldShapeOf(field)
		f.since = all.levelOf(field.FullName())
		s.fields[field.Number()], s.since = f, max(s.since, f.since)
		if f.message != nil {
			s.since = max(s.since, f.message.since)
		}
	}
	return s
}

func (all shapes) fieldShapeOf(field protoreflect.FieldDescriptor) fieldShape {
	switch kind := field.Kind(); kind {
	case protoreflect.MessageKind:
		return fieldShape{kind: kindMessage, wire: protowire.BytesType, message: all.shapeOf(field.Message())}
	case protoreflect.StringKind:
		return fieldShape{kind: kindText, wire: protowire.BytesType}
	case protoreflect.BytesKind:
		if command.HoldsMetadata(field.FullName()) {
			return fieldShape{kind: kindMetadata, wire: protowire.BytesType}
		}
		return fieldShape{kind: kindBytes, wire: protowire.BytesType}
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return numberShape(field, protowire.Fixed32Type)
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return numberShape(field, protowire.Fixed64Type)
	case protoreflect.GroupKind:
		// The fast check for malformed protobuf encodings does not support groups. An empty fieldShape makes it
		// leave a message with this field to the full decoder.
		return fieldShape{}
	default:
		return numberShape(field, protowire.VarintType)
	}
}

func numberShape(field protoreflect.FieldDescriptor, wire protowire.Type) fieldShape {
	switch {
	case !field.IsPacked():
		return fieldShape{kind: kindScalar, wire: wire}
	case wire == protowire.VarintType:
		return fieldShape{kind: kindPacked, wire: protowire.BytesType}
	default:
		// The fast check for malformed protobuf encodings does not support packed fixed-size numbers. An empty
		// fieldShape makes it leave a message with this field to the full decoder.
		return fieldShape{}
	}
}

// isWellFormed reports whether b is certainly an encoding of the message without unknown fields, at any
// depth. If it returns false, ask the decoder, because some unusual encodings are valid too.
func (s *shape) isWellFormed(b []byte, depth int) bool {
	if depth > maxShapeDepth {
		return false
	}
	for len(b) > 0 {
		tag, n := consumeVarint(b)
		if n < 0 || tag>>3 >= uint64(len(s.fields)) {
			return false
		}
		f := &s.fields[tag>>3]
		if f.kind == kindNone || protowire.Type(tag&7) != f.wire {
			return false
		}
		if b = b[n:]; f.wire != protowire.BytesType {
			if f.wire == protowire.VarintType {
				_, n = consumeVarint(b)
			} else {
				n = protowire.ConsumeFieldValue(protowire.Number(tag>>3), f.wire, b)
			}
			if n < 0 {
				return false
			}
			b = b[n:]
			continue
		}
		size, n := consumeVarint(b)
		if n < 0 || size > uint64(len(b)-n) {
			return false
		}
		value := b[n : n+int(size)]
		if !f.acceptsValue(value, depth) {
			return false
		}
		b = b[n+int(size):]
	}
	return true
}

// countMessages counts the messages inside an encoding. An entry of a map and a key of a metadata record count as one
// each. It stops at anything malformed.
func (s *shape) countMessages(b []byte, depth int) (count int) {
	for len(b) > 0 && depth <= maxShapeDepth {
		number, wire, n := protowire.ConsumeField(b)
		if n < 0 {
			break
		}
		if int(number) < len(s.fields) && wire == protowire.BytesType {
			_, tag := consumeVarint(b)
			value, _ := protowire.ConsumeBytes(b[tag:])
			switch f := &s.fields[number]; f.kind {
			case kindMessage:
				count += 1 + f.message.countMessages(value, depth+1)
			case kindMetadata:
				count += command.Metadata(value).Len()
			}
		}
		b = b[n:]
	}
	return count
}

// neededLevel returns the highest feature level that a field in an encoding needs, at any depth. It stops at anything
// malformed.
func (s *shape) neededLevel(b []byte, depth int) (level uint64) {
	for len(b) > 0 && s.since > 0 && depth <= maxShapeDepth {
		number, wire, n := protowire.ConsumeField(b)
		if n < 0 {
			break
		}
		if int(number) < len(s.fields) {
			f := &s.fields[number]
			level = max(level, f.since)
			if f.kind == kindMessage && wire == protowire.BytesType {
				_, tag := consumeVarint(b)
				value, _ := protowire.ConsumeBytes(b[tag:])
				level = max(level, f.message.neededLevel(value, depth+1))
			}
		}
		b = b[n:]
	}
	return level
}

// consumeVarint is protowire.ConsumeVarint with a fast path for a single byte.
func consumeVarint(b []byte) (uint64, int) {
	if len(b) > 0 && b[0] < 0x80 {
		return uint64(b[0]), 1
	}
	return protowire.ConsumeVarint(b)
}

func (f *fieldShape) acceptsValue(value []byte, depth int) bool {
	switch f.kind {
	case kindText:
		return utf8.Valid(value)
	case kindMessage:
		return f.message.isWellFormed(value, depth+1)
	case kindPacked:
		for len(value) > 0 {
			_, n := protowire.ConsumeVarint(value)
			if n < 0 {
				return false
			}
			value = value[n:]
		}
	}
	return true
}
