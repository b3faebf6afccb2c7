package auth

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Tokens are issued and checked by the time of the cluster, so one wrong clock neither shortens nor
// extends them.

// clusterTime returns the time of the cluster.
func (t *tokens) clusterTime() time.Time {
	now, _ := t.shared.CheckTime()
	return now
}

// mayIssue returns an error if this node must not issue or renew tokens, because its clock is wrong.
func (t *tokens) mayIssue() error {
	_, err := t.shared.CheckTime()
	return err
}

// mayJudgeExpiry returns an error if this node started with an implausible clock, and has not yet learned the
// cluster's time from the voters. A valid token may then seem expired, so the client must keep its token and try
// another node.
func (t *tokens) mayJudgeExpiry() error {
	if _, err := t.shared.CheckTime(); err != nil && command.CodeOf(err) == command.CodeNoLeader {
		return err
	}
	return nil
}

// logTime returns the timestamp of the last Raft log entry that a view reflects, or 1970 if it cannot be read.
func logTime(v kv.View) time.Time {
	_, written, _ := kv.Clock(v)
	return time.UnixMicro(written)
}
