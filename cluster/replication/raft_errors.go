package replication

import (
	"errors"

	"github.com/hashicorp/raft"
)

// SurelyNotDone reports whether an error of Raft means that the entry is in no log. After any other error,
// the entry may still be committed.
func SurelyNotDone(err error) bool {
	return errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrEnqueueTimeout) ||
		errors.Is(err, raft.ErrLeadershipTransferInProgress)
}
