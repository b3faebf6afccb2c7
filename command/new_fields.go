package command

import "google.golang.org/protobuf/reflect/protoreflect"

// fieldLevels maps fields of commands, or of messages inside them, to the feature level from which every member knows
// them. No node serves the catalogue below the level of the previous release. So up to that level, only the fields that
// logins and the routes under /cluster/ set would need a row.
type fieldLevels map[protoreflect.FullName]uint64

// newFields has the fields that were added to a released command. An older member would stop at a payload with such a
// field, or ignore the field, so the leader refuses the command below the field's level.
var newFields = fieldLevels{}

// omittedFields has the optional new fields. An older member ignores such a field when it applies a command, but refuses
// the command if it is the leader. So nodes omit the field below its level.
var omittedFields = fieldLevels{}

// FieldFeatures returns the feature level from which every member knows a field of a command, or 0 if every member that
// serves the catalogue knows it.
func FieldFeatures(field protoreflect.FullName) uint64 { return newFields[field] }

// NeededLevel returns the highest feature level that a field of a command needs, at any depth.
func NeededLevel(c protoreflect.Message) uint64 { return newFields.highestIn(c) }

// LeaveOutNewer clears the optional fields of a command that some members of a cluster at the given feature level may not know.
func LeaveOutNewer(c protoreflect.Message, level uint64) { omittedFields.clearAbove(c, level) }

func (levels fieldLevels) highestIn(c protoreflect.Message) (level uint64) {
	visitFields(c, func(_ protoreflect.Message, field protoreflect.FieldDescriptor) {
		level = max(level, levels[field.FullName()])
	})
	return level
}

func (levels fieldLevels) clearAbove(c protoreflect.Message, level uint64) {
	visitFields(c, func(owner protoreflect.Message, field protoreflect.FieldDescriptor) {
		if levels[field.FullName()] > level {
			owner.Clear(field)
		}
	})
}

// visitFields calls visit for each field that is set in c, at any depth. visit may clear the field.
func visitFields(c protoreflect.Message, visit func(owner protoreflect.Message, field protoreflect.FieldDescriptor)) {
	c.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.IsMap() || field.Kind() != protoreflect.MessageKind: // no command has a map whose values are messages
		case field.IsList():
			for i := range value.List().Len() {
				visitFields(value.List().Get(i).Message(), visit)
			}
		default:
			visitFields(value.Message(), visit)
		}
		visit(c, field)
		return true
	})
}
