package edge

import "github.com/dapple-catalogue/dapple/command"

// withoutUnprovenAbsence replaces an error that says that a DID, replica or rule does not exist, if the request fell
// back. The item may be newer than this node's state, and clients believe a 404, but retry a 503.
func (req *Request) withoutUnprovenAbsence(err error) error {
	if !req.FellBack {
		return err
	}
	switch CodeOf(err) {
	case command.CodeDIDNotFound, command.CodeReplicaNotFound, command.CodeRuleNotFound:
		return command.Errorf(command.CodeNoLeader,
			"this node knows no leader, so it cannot tell whether the item exists; retry, or ask another node (its own state says: %s)", err)
	}
	return err
}
