package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// checkMayLose refuses a mover's declaration that a replica is bad if no upload or copy of the file has reached any
// RSE yet. The declaration would make the file count as lost, which would also abort its uploads to other sites.
// The check applies since feature level 11, and not to accounts with the permission account.ActionDeclareBad.
func (e *ReplicaEdits) checkMayLose(r EditedReplica) error {
	if d := r.file.d; r.Replica.IsPresent() || d.HasGoodCopy() || d.Lost || d.BadSince != 0 {
		return nil
	}
	if reached, err := kv.Reached(e.v, kv.Level11); err != nil || !reached {
		return err
	}
	if moves, err := account.May(e.v, e.at.Issuer, account.ActionMove, r.rse); err != nil || !moves {
		return err
	}
	if may, err := account.May(e.v, e.at.Issuer, account.ActionDeclareBad, r.rse); err != nil || may {
		return err
	}
	return command.Errorf(command.CodeAccessDenied, "Account %s can not declare the replica of %s at %s bad: the file has not arrived yet. ",
		e.at.Issuer, r.ref.Name, r.rse.Name)
}
