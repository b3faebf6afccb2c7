package fsm

import (
	"testing"

	"github.com/dapple-catalogue/dapple/command"
)

// trashCommands are those of the trash, for TestHostileNames.
func trashCommands(t testing.TB) []command.Command {
	t.Helper()
	return []command.Command{
		as(t, command.TypeQuarantine, &command.Quarantine{Rse: "ONE", Files: []*command.Quarantine_File{{Path: "/leftover"}}}),
		as(t, command.TypeAddTrash, &command.AddTrash{Job: &command.Job{Rse: "ONE"}, Path: "/leftover", MoverTime: 1}),
		as(t, command.TypeLeaseTrash, &command.LeaseTrash{RseExpression: "ONE", MoverTime: 1}),
		as(t, command.TypeReportTrash, &command.ReportTrash{Reports: []*command.TrashReport{{Reason: "refused"}}}),
		as(t, command.TypeRestoreTrash, &command.RestoreTrash{}),
		as(t, command.TypeEmptyTrash, &command.EmptyTrash{}),
	}
}
