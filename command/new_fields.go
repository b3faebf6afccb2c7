package command

import "google.golang.org/protobuf/reflect/protoreflect"

// newFields are the fields that commands got after their release, with the feature level from which on
// every member knows them. An older member stops at a payload that has one, so the leader refuses it below
// that level.
var newFields = map[protoreflect.FullName]uint64{
	"dapple.command.AttachDIDs.into_closed": 9,
	"dapple.command.UpdateRule.created_at":  9,
	"dapple.command.CarryOutRules.turn":     9,
	"dapple.command.SetSetting.options":     9,
	"dapple.command.SetRSEUsage.stored":     9,
	"dapple.command.LeaseTransfers.mover":   9,
	"dapple.command.LeaseDeletions.mover":   9,

	"dapple.command.DeclareDamaged.modified": 10,
	"dapple.command.DeclareDamaged.clock":    10,
	"dapple.command.AddScope.path_names":     10,
	"dapple.command.SetTombstones.times":     10,

	"dapple.command.AddRules.imported":   11,
	"dapple.command.UpdateRule.locks":    11,
	"dapple.command.ReportTrash.markers": 11,
	"dapple.command.ReportTrash.unmoved": 11,
}

// FieldFeatures returns the feature level from which on every member knows a field of a command, or 0 if it
// is as old as the command.
func FieldFeatures(field protoreflect.FullName) uint64 { return newFields[field] }

// omittedFields are new fields that a command can do without, also in its messages. An older member ignores such a field when
// it applies a command, but refuses the command while it leads. So nodes leave the field out below that level.
var omittedFields = map[protoreflect.FullName]uint64{
	"dapple.command.ReplicaChange.adler32": 9,
	"dapple.command.ReplicaChange.md5":     9,
	"dapple.command.JobReport.source":      9,
	"dapple.command.JobReport.cause":       9,
	"dapple.command.AddIdentity.proved":    10,
	"dapple.command.JobReport.adler32":     10,
	"dapple.command.JobReport.md5":         10,
	// An older cluster gives jobs to every mover.
	"dapple.command.LeaseTransfers.mover": 9,
	"dapple.command.LeaseDeletions.mover": 9,
}

// LeaveOutNewer removes the fields of omittedFields from a command that some member may not know at a feature level.
func LeaveOutNewer(c protoreflect.Message, level uint64) {
	c.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case omittedFields[field.FullName()] > level:
			c.Clear(field)
		case field.IsMap() || field.Kind() != protoreflect.MessageKind: // the maps hold no messages
		case field.IsList():
			for i := range value.List().Len() {
				LeaveOutNewer(value.List().Get(i).Message(), level)
			}
		default:
			LeaveOutNewer(value.Message(), level)
		}
		return true
	})
}
