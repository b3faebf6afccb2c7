package catalogue

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// authorizeByDIDs checks the separate permission of the route that declares replicas bad by their DIDs. allowedAll is
// false if each replica still needs account.ActionDeclareBad, as on the other routes. That is so for an application.
func authorizeByDIDs(v kv.View, issuer string, c *command.DeclareBad) (allowedAll bool, err error) {
	if !c.ByDids {
		return false, nil
	}
	refusal := rse.AuthorizeLost(v, issuer, c)
	if command.CodeOf(refusal) != command.CodeAccessDenied || len(c.Replicas) == 0 {
		return refusal == nil, refusal
	}
	element, err := rse.GetShared(v, c.Replicas[0].Rse)
	if command.CodeOf(err) == command.CodeRSENotFound {
		return false, refusal
	}
	if err != nil {
		return false, err
	}
	if application, err := element.HasApplication(v, issuer); err != nil || !application {
		return false, cmp.Or(err, refusal)
	}
	return false, nil
}

// declaredReplicas are the replicas that a command declares bad at one RSE. It implements account.Files.
type declaredReplicas struct {
	*namedReplicas[*badTarget]
}

// AreOwnedBy is also true if no PFN belongs to a file, so that the response can list the PFNs as unknown.
func (n declaredReplicas) AreOwnedBy(v kv.View, name string) (bool, error) {
	if len(n.files) == 0 {
		return true, nil
	}
	return n.namedReplicas.AreOwnedBy(v, name)
}

func (t *badTarget) GetScope() string { return t.scope }
func (t *badTarget) GetName() string  { return t.name }

// groupTargets returns the targets by the number of their RSE, without the PFNs that belong to no file.
func groupTargets(targets []badTarget) map[uint32]*namedReplicas[*badTarget] {
	groups := map[uint32]*namedReplicas[*badTarget]{}
	for i := range targets {
		t := &targets[i]
		if groups[t.rse.ID] == nil {
			groups[t.rse.ID] = &namedReplicas[*badTarget]{RSE: t.rse}
		}
		if t.scope != "" {
			groups[t.rse.ID].files = append(groups[t.rse.ID].files, t)
		}
	}
	return groups
}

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
