package command

import "google.golang.org/protobuf/reflect/protoreflect"

// newFields maps each field that was added to a released command, or to a message inside it, to the feature level from
// which every member knows it. An older member would stop at a payload with such a field, or ignore the field, so the
// leader refuses the command below that level.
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

	"dapple.command.NewFile.sha256":        13,
	"dapple.command.NewFile.replace":       13,
	"dapple.command.NewFile.if_version":    13,
	"dapple.command.ReplicaChange.sha256":  13,
	"dapple.command.DeleteReplicas.report": 13,
	"dapple.command.JobReport.sha256":      13,
	"dapple.command.ReadFile.sha256":       13,
	"dapple.command.Mover.sha256":          13,

	"dapple.command.LeaseDeletions.keeps_last_copies": 14,
	"dapple.command.LeaseTrash.keeps_last_copies":     14,
	"dapple.command.LeaseTrash.retry":                 14,

	"dapple.command.AddReplicas.report_versions":          14,
	"dapple.command.AddReplicasReporting.report_versions": 14,
	"dapple.command.UpdateReplicaStates.report_versions":  14,
	"dapple.command.ReplicaChange.bytes":                  14,
	"dapple.command.ReplicaChange.pfn":                    14,
	"dapple.command.ReplicaChange.tombstone":              14,
	"dapple.command.ReplicaName.bytes":                    14,
	"dapple.command.ReplicaName.adler32":                  14,
	"dapple.command.ReplicaName.md5":                      14,
	"dapple.command.ReplicaName.sha256":                   14,
	"dapple.command.ReplicaName.pfn":                      14,
	"dapple.command.DeleteReplicas.keep_copies":           14,

	"dapple.command.NewFile.set_meta": 16,
}

// FieldFeatures returns the feature level from which every member knows a field of a command, or 0 if the command
// always had it.
func FieldFeatures(field protoreflect.FullName) uint64 { return newFields[field] }

// NeededLevel returns the highest feature level that a field of a command needs, at any depth.
func NeededLevel(c protoreflect.Message) (level uint64) {
	c.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		level = max(level, newFields[field.FullName()])
		switch {
		case field.IsMap() || field.Kind() != protoreflect.MessageKind: // no command has a map whose values are messages
		case field.IsList():
			for i := range value.List().Len() {
				level = max(level, NeededLevel(value.List().Get(i).Message()))
			}
		default:
			level = max(level, NeededLevel(value.Message()))
		}
		return true
	})
	return level
}

// omittedFields maps optional new fields, including those of nested messages, to the feature level from which every
// member knows them. An older member ignores such a field when it applies a command, but refuses the command if it is
// the leader. So nodes omit the field below that level.
var omittedFields = map[protoreflect.FullName]uint64{
	"dapple.command.ReplicaChange.adler32": 9,
	"dapple.command.ReplicaChange.md5":     9,
	"dapple.command.JobReport.source":      9,
	"dapple.command.JobReport.cause":       9,
	"dapple.command.AddIdentity.proved":    10,
	"dapple.command.JobReport.adler32":     10,
	"dapple.command.JobReport.md5":         10,
	// The field mover describes the mover that asks for jobs. If it is omitted, the leader assumes that the mover
	// can do every job.
	"dapple.command.LeaseTransfers.mover": 9,
	"dapple.command.LeaseDeletions.mover": 9,
	// Below feature level 13, no file has a SHA-256 that a mover could compare.
	"dapple.command.JobReport.sha256": 13,
	"dapple.command.ReadFile.sha256":  13,
	"dapple.command.Mover.sha256":     13,
	// Without a report, the deletion is all or none, as in the releases that ignored on_error.
	"dapple.command.DeleteReplicas.report": 13,
	// Below feature level 14, no RSE keeps last copies.
	"dapple.command.LeaseDeletions.keeps_last_copies": 14,
	"dapple.command.LeaseTrash.keeps_last_copies":     14,
	"dapple.command.LeaseTrash.retry":                 14,
}

// LeaveOutNewer clears the optional fields of a command that some members of a cluster at the given feature level may not know.
func LeaveOutNewer(c protoreflect.Message, level uint64) {
	c.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case omittedFields[field.FullName()] > level:
			c.Clear(field)
		// There are no nested fields to clear in a scalar, nor in a map: no command has a map whose values are
		// messages.
		case field.IsMap() || field.Kind() != protoreflect.MessageKind:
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
