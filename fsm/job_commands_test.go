package fsm

import (
	"bytes"
	"testing"

	"github.com/dapple-catalogue/dapple/command"
)

// jobCommands are those of movers and reapers, for everyCommand: a copy is made and then deleted.
func jobCommands(t testing.TB) []command.Command {
	t.Helper()
	job := func() *command.Job { return &command.Job{Scope: "s", Name: "carried", Rse: "FAR"} }
	done := func() []*command.JobReport {
		return []*command.JobReport{{Job: job(), Outcome: uint32(command.JobDone)}}
	}
	return []command.Command{
		as(t, command.TypeSetTransferLimit, &command.SetTransferLimit{RseExpression: "ONE", Activity: "a", Direction: 'D', MaxTransfers: new(int64(1))}),
		as(t, command.TypeDeleteTransferLimit, &command.DeleteTransferLimit{RseExpression: "ONE", Activity: "a", Direction: 'D'}),
		as(t, command.TypeAddRSE, &command.AddRSE{Name: "FAR", Uuid: bytes.Repeat([]byte{6}, 16)}),
		as(t, command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "FAR", Bytes: -1}),
		as(t, command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{feedFile("carried")}}),
		as(t, command.TypeAddRules, &command.AddRules{
			Dids: []*command.DIDName{{Scope: "s", Name: "carried"}}, Ids: bytes.Repeat([]byte{6}, 16),
			Options: &command.RuleOptions{RseExpression: "FAR", Copies: 1},
		}),
		as(t, command.TypeReportTransfers, &command.ReportTransfers{Reports: done()}),
		as(t, command.TypeAddReplicas, &command.AddReplicas{Rse: "FAR", Files: []*command.NewFile{{Scope: "s", Name: "cached", Bytes: 5, Tombstone: 1}}}),
		as(t, command.TypeLeaseDeletions, &command.LeaseDeletions{RseExpression: "FAR", Limit: 1, Seconds: 60, KeepsLastCopies: true}),
		reportDeleted(t, 0),
	}
}

// reportDeleted reports the deletion that jobCommands lease. It counts only with the number of the lease.
func reportDeleted(t testing.TB, lease uint64) command.Command {
	t.Helper()
	return as(t, command.TypeReportDeletions, &command.ReportDeletions{Reports: []*command.JobReport{
		{Job: &command.Job{Scope: "s", Name: "cached", Rse: "FAR", Lease: lease}, Outcome: uint32(command.JobDone)},
	}})
}
