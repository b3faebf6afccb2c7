package edge

import (
	"errors"

	"github.com/dapple-catalogue/dapple/command"
)

// withoutUnprovenAbsence replaces an error that says that a DID, replica, rule or credential does not exist, if the
// request fell back. The item may be newer than this node's state, and clients believe a 404 or 401, but retry a 503.
func (req *Request) withoutUnprovenAbsence(err error) error {
	if !req.FellBack {
		return err
	}

	switch CodeOf(err) {
	case command.CodeDIDNotFound, command.CodeReplicaNotFound, command.CodeRuleNotFound:
		return command.Errorf(command.CodeNoLeader,
			"this node knows no leader, so it cannot tell whether the item exists; retry, or ask another node (its own state says: %s)", err)
	case command.CodeCannotAuthenticate:
		if _, offersAccounts := errors.AsType[errorWithResponse](err); offersAccounts {
			return err
		}
		return command.Errorf(command.CodeNoLeader,
			"this node cannot catch up, so it cannot tell whether the credentials are valid; check them, retry, or ask another node (its own state says: %s)", err)
	}
	return err
}
