// Package registry has every command of the catalogue: its number, its handler, and what follows it.
//
// The state machine runs these commands, and so do tests that need a whole catalogue. The package
// owns no data, and never decides what a command does.
package registry

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/damage"
	"github.com/dapple-catalogue/dapple/catalogue/exchange"
	"github.com/dapple-catalogue/dapple/catalogue/job"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rule"
	"github.com/dapple-catalogue/dapple/catalogue/subscription"
	"github.com/dapple-catalogue/dapple/catalogue/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/indexes"
)

// Command is a command of the catalogue.
type Command struct {
	Number command.Type
	// New returns an empty message for Run.
	New func() proto.Message
	// Run executes the command. Then rules and subscriptions follow what it has done.
	Run func(tx changes.Tx, at kv.Stamp, message proto.Message) (answer []byte, err error)
	// Undoable is set for a command that may be refused after it has written: what it does first
	// decides whether the rest can be done.
	Undoable bool
}

// All are the commands of the catalogue, in the order of the numbers. The effect of a row is
// frozen: if a command is to do anything else to the state, it needs a new number or a feature level.
var All = []Command{
	of(command.TypeGenesis, catalogue.Genesis),
	of(command.TypeRaiseFeatures, catalogue.RaiseFeatures),
	of(command.TypeAddAccount, account.Add),
	of(command.TypeUpdateAccount, account.Update),
	of(command.TypeDeleteAccount, account.Delete),
	of(command.TypeSetAccountAttribute, account.SetAttribute),
	of(command.TypeDeleteAccountAttribute, account.DeleteAttribute),
	of(command.TypeAddIdentity, account.AddIdentity),
	of(command.TypeDeleteIdentity, account.DeleteIdentity),
	of(command.TypeAddScope, account.AddScope),
	of(command.TypeRevokeToken, account.RevokeToken),
	of(command.TypeRevokeAccountTokens, account.RevokeAccountTokens),
	of(command.TypeAddSigningKey, account.AddSigningKey),
	of(command.TypeSetScopeOwner, account.SetScopeOwner),
	of(command.TypeSetSetting, catalogue.SetSetting),
	of(command.TypeAddJoinToken, account.AddJoinToken),
	of(command.TypeUseJoinToken, account.UseJoinToken),
	of(command.TypeSetPassword, account.SetPassword),
	of(command.TypeRotateSigningKey, account.RotateSigningKey),
	of(command.TypeDeleteSigningKey, account.DeleteSigningKey),
	of(command.TypeAddRSE, rse.Add),
	of(command.TypeUpdateRSE, rse.Update),
	of(command.TypeDeleteRSE, limit.DeleteRSE),
	of(command.TypeSetRSEAttribute, rse.SetAttribute),
	of(command.TypeDeleteRSEAttribute, rse.DeleteAttribute),
	of(command.TypeAddProtocol, rse.AddProtocol),
	of(command.TypeUpdateProtocols, rse.UpdateProtocols),
	of(command.TypeDeleteProtocols, rse.DeleteProtocols),
	of(command.TypeSetDistance, rse.SetDistance),
	of(command.TypeDeleteDistance, rse.DeleteDistance),
	of(command.TypeSetRSEUsage, rse.SetUsage),
	of(command.TypeSetRSELimit, rse.SetLimit),
	of(command.TypeDeleteRSELimit, rse.DeleteLimit),
	undoable(of(command.TypeAddDIDs, catalogue.AddDIDs)),
	undoable(of(command.TypeAttachDIDs, catalogue.AttachDIDs)),
	of(command.TypeDetachDIDs, catalogue.DetachDIDs),
	of(command.TypeSetDIDStatus, catalogue.SetDIDStatus),
	of(command.TypeSetMetadata, catalogue.SetMetadata),
	of(command.TypeExpireDIDs, catalogue.ExpireDIDs),
	of(command.TypeResurrectDIDs, catalogue.ResurrectDIDs),
	of(command.TypeForgetExpired, catalogue.ForgetExpired),
	of(command.TypeIndexLifetimes, indexes.Build),
	of(command.TypeAddReplicas, catalogue.AddReplicas),
	of(command.TypeUpdateReplicaStates, catalogue.UpdateReplicaStates),
	of(command.TypeDeleteReplicas, catalogue.DeleteReplicas),
	of(command.TypeDeclareBad, catalogue.DeclareBad),
	of(command.TypeDeclareSuspicious, catalogue.DeclareSuspicious),
	of(command.TypeDeclareBadPFNs, catalogue.DeclareBadPFNs),
	of(command.TypeSetTombstones, catalogue.SetTombstones),
	of(command.TypeQuarantine, catalogue.Quarantine),
	of(command.TypeExpireUnavailable, rule.EndTemporary),
	of(command.TypeAddReplicasReporting, catalogue.AddReplicasReporting),
	of(command.TypeUpdateReplicaStatesIf, catalogue.UpdateReplicaStatesIf),
	of(command.TypeDeleteReplicasIf, catalogue.DeleteReplicasIf),
	of(command.TypeReleaseQuarantined, catalogue.ReleaseQuarantined),
	of(command.TypeLoseFiles, rule.LoseFiles),
	of(command.TypeDeclareDamaged, damage.Declare),
	undoable(of(command.TypeAddRules, rule.Add)),
	undoable(of(command.TypeUpdateRule, rule.Update)),
	of(command.TypeDeleteRule, rule.Delete),
	undoable(of(command.TypeReduceRule, rule.Reduce)),
	undoable(of(command.TypeMoveRule, rule.Move)),
	of(command.TypeJudgeRule, rule.Judge),
	of(command.TypeCarryOutRules, subscription.CarryOut),
	undoable(of(command.TypeAddDIDsWithRules, rule.AddWithDIDs)),
	undoable(of(command.TypeAddFilesWithParents, rule.AddFilesWithParents)),
	of(command.TypeSetAccountLimit, limit.Set),
	of(command.TypeDeleteAccountLimit, limit.Delete),
	of(command.TypeLeaseTransfers, job.LeaseCopies),
	undoable(of(command.TypeReportTransfers, job.ReportCopies)),
	undoable(of(command.TypeLeaseDeletions, job.LeaseDeletions)),
	undoable(of(command.TypeReportDeletions, job.ReportDeletions)),
	of(command.TypeRenewLeases, job.RenewLeases),
	of(command.TypeSetTransferLimit, transfer.SetLimit),
	of(command.TypeDeleteTransferLimit, transfer.DeleteLimit),
	of(command.TypeAddSubscription, subscription.Add),
	of(command.TypeUpdateSubscription, subscription.Update),
	of(command.TypeNoteAccess, catalogue.NoteAccess),
	undoable(of(command.TypeImport, exchange.Import)),
	of(command.TypeAddTrash, job.AddTrash),
	of(command.TypeLeaseTrash, job.LeaseTrash),
	undoable(of(command.TypeReportTrash, job.ReportTrash)),
	of(command.TypeRestoreTrash, job.RestoreTrash),
	of(command.TypeEmptyTrash, job.EmptyTrash),
	of(command.TypeVerifyReplicas, damage.Verify),
}

// Commands are the commands up to feature level 9. The length of the array is part of its released type.
//
// Deprecated: Use All.
var Commands = [79]Command(slices.DeleteFunc(slices.Clone(All), func(c Command) bool { return c.Number.Features() > kv.Level9 }))

// undoable returns a command that may be refused after it has written.
func undoable(c Command) Command {
	c.Undoable = true
	return c
}

func of[M any, P interface {
	*M
	proto.Message
}](number command.Type, handler func(changes.Tx, kv.Stamp, P) ([]byte, error)) Command {
	return Command{
		Number: number,
		New:    func() proto.Message { return P(new(M)) },
		Run: func(tx changes.Tx, at kv.Stamp, message proto.Message) ([]byte, error) {
			answer, err := handler(tx, at, message.(P))
			if err == nil {
				err = rule.Follow(tx, at)
			}
			if err == nil {
				err = subscription.Follow(tx, at)
			}
			return answer, err
		},
	}
}
