package command

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// oncePayload is the field of a command.Once with the wrapped payload.
const oncePayload = 4

// metadataOf returns the map in a field of a message, or nil if the field is no metadata.
func metadataOf(m proto.Message, number protowire.Number) *map[string]string {
	switch m := m.(type) {
	case *NewFile:
		if number == 9 {
			return &m.Meta
		}
		if number == 13 {
			return &m.SetMeta
		}
	case *NewCollection:
		if number == 6 {
			return &m.Meta
		}
	case *DIDMetadata:
		if number == 3 {
			return &m.Set
		}
	}
	return nil
}

// messageField returns a field of a message if its values are messages, and else nil.
func messageField(m proto.Message, number protowire.Number) protoreflect.FieldDescriptor {
	field := m.ProtoReflect().Descriptor().Fields().ByNumber(number)
	if field == nil || field.IsMap() || field.Message() == nil {
		return nil
	}
	return field
}

// addChild returns the message into which the next value of a field is decoded.
func addChild(m proto.Message, field protoreflect.FieldDescriptor) proto.Message {
	value := m.ProtoReflect().Mutable(field)
	if field.IsList() {
		value = value.List().AppendMutable()
	}
	return value.Message().Interface()
}
