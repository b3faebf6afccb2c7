package catalogue

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// maxMismatches is the maximum number of replicas that a refusal lists as not having the version that the client
// expected. It must not change: the results of commands are stored in the replicated state, so nodes with different
// values would diverge.
const maxMismatches = 1000

// UpdateReplicaStatesIf executes command.UpdateReplicaStatesIf: it is UpdateReplicaStates if every replica
// has the given version. Otherwise it returns CodeVersionMismatch with a command.VersionMismatch. Version 0
// matches everything.
func UpdateReplicaStatesIf(tx changes.Tx, at kv.Stamp, c *command.UpdateReplicaStatesIf) ([]byte, error) {
	update := c.Update
	if update == nil {
		update = &command.UpdateReplicaStates{}
	}
	permitted := func() (*rse.RSE, error) { return rseToUpdate(tx, at, update) }
	if err := checkVersions(tx, permitted, update.Files, c.Versions); err != nil {
		return nil, err
	}
	return UpdateReplicaStates(tx, at, update)
}

// DeleteReplicasIf executes command.DeleteReplicasIf: it is DeleteReplicas if every replica has the given version.
func DeleteReplicasIf(tx changes.Tx, at kv.Stamp, c *command.DeleteReplicasIf) ([]byte, error) {
	deletion := c.Deletion
	if deletion == nil {
		deletion = &command.DeleteReplicas{}
	}
	// A wrong number of versions is refused below.
	if deletion.Report && len(c.Versions) == len(deletion.Files) {
		return deleteReporting(tx, at, deletion, c.Versions)
	}
	permitted := func() (*rse.RSE, error) { return rseToDeleteAt(tx, at, deletion) }
	if err := checkVersions(tx, permitted, deletion.Files, c.Versions); err != nil {
		return nil, err
	}
	return DeleteReplicas(tx, at, deletion)
}

type fileNamed interface {
	GetScope() string
	GetName() string
}

// checkVersions returns CodeVersionMismatch, with a list of the differences, unless each named replica has the given
// version. Version 0 matches everything. permitted checks the issuer's permission for the command, and returns the RSE.
// It runs before the comparison, because the refusal reveals versions.
func checkVersions[F fileNamed](v kv.View, permitted func() (*rse.RSE, error), names []F, versions []uint64) error {
	if len(versions) != len(names) {
		return command.Errorf(command.CodeInvalidValue, "%d versions are named for %d replicas", len(versions), len(names))
	}
	rse, err := permitted()
	if err != nil {
		return err
	}
	var (
		other  command.VersionMismatch
		scopes did.ScopeIDs
		d      did.DID
	)
	for i, n := range names {
		if versions[i] == 0 {
			continue
		}
		found, err := replicaVersion(v, &scopes, &d, rse, n)
		if err != nil {
			return err
		}
		if found == versions[i] {
			continue
		}
		if other.Count++; other.Count <= maxMismatches {
			other.Items = append(other.Items, &command.VersionMismatch_Item{
				Scope: n.GetScope(), Name: n.GetName(), Wanted: versions[i], Found: found,
			})
		}
	}
	return refuseVersionMismatch(rse.Name, &other)
}

// replicaVersion returns the version of a replica, or 0 if there is none.
func replicaVersion(v kv.View, scopes *did.ScopeIDs, d *did.DID, rse *rse.RSE, n fileNamed) (uint64, error) {
	if found, err := loadNamed(v, scopes, n, d); err != nil || !found {
		return 0, err
	}
	if i, there := d.Replica(rse.ID); there {
		return d.Replicas[i].Revision, nil
	}
	return 0, nil
}

// AppendVersions adds command.AddReport.Versions to the answer of a command that asks for them. Call it after rules
// have followed the command, because they may change its replicas again.
func AppendVersions(v kv.View, c proto.Message, answer []byte) ([]byte, error) {
	if conditional, ok := c.(*command.UpdateReplicaStatesIf); ok {
		c = conditional.Update
	}
	if asks, ok := c.(interface{ GetReportVersions() bool }); !ok || !asks.GetReportVersions() {
		return answer, nil
	}
	switch c := c.(type) {
	case *command.AddReplicas:
		return appendVersionsOf(v, c.Rse, c.Files, answer)
	case *command.AddReplicasReporting:
		return appendVersionsOf(v, c.Rse, c.Files, answer)
	case *command.UpdateReplicaStates:
		return appendVersionsOf(v, c.Rse, c.Files, answer)
	}
	return answer, nil
}

func appendVersionsOf[F fileNamed](v kv.View, rseName string, files []F, answer []byte) ([]byte, error) {
	element, err := rse.GetShared(v, rseName)
	if err != nil {
		return nil, err
	}
	var (
		scopes did.ScopeIDs
		d      did.DID
	)
	report := &command.AddReport{Versions: make([]uint64, len(files))}
	for i, f := range files {
		if report.Versions[i], err = replicaVersion(v, &scopes, &d, element, f); err != nil {
			return nil, err
		}
	}
	// A decoder merges messages that follow each other.
	return proto.MarshalOptions{Deterministic: true}.MarshalAppend(answer, report)
}

// refuseVersionMismatch returns a CodeVersionMismatch error that lists the replicas whose version is not the one
// that the client expected. It returns nil if that list (other) is empty.
func refuseVersionMismatch(rse string, other *command.VersionMismatch) error {
	if other.Count == 0 {
		return nil
	}
	details, err := proto.MarshalOptions{Deterministic: true}.Marshal(other)
	if err != nil {
		return err
	}
	first := other.Items[0]
	text := fmt.Sprintf("%d replicas at %s have other versions than those named, the first of them %s:%s: %d, not %d",
		other.Count, rse, first.Scope, first.Name, first.Found, first.Wanted)
	return &command.Error{Code: command.CodeVersionMismatch, Message: text, Details: details}
}
