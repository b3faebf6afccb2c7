package write

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// refuseForwarded returns why the leader refuses a command because it comes from another node, or nil if it does not.
func refuseForwarded(c *command.Command) *command.Result {
	switch {
	case c.Type.LeaderOnly():
		return newRefusal(command.CodeAccessDenied, "%s: only the leader itself makes this command", c.Type)
	case c.Type == command.TypeRegisterSession:
		// A forwarded command must normally belong to a sequence of the sending node, which deduplicates retries.
		// This command is exempt, because it creates that sequence.
		return nil
	case c.Sequence == command.SequenceID{}:
		return newRefusal(command.CodeInvalidValue, "%s: a command of another node belongs to a sequence", c.Type)
	case c.Issuer == "" && !isOpenToAllNodes(c):
		return newRefusal(command.CodeAccessDenied, "%s: another node must name the account that asks for it", c.Type)
	case c.Type == command.TypeOnce:
		return checkCarried(c)
	}
	return nil
}

// isOpenToAllNodes reports whether a follower may forward a command although no account has issued it. That
// holds only for an ExpireDIDs command that names its DIDs, with which a node completes a client's request to
// delete or restore them.
func isOpenToAllNodes(c *command.Command) bool {
	var expire command.ExpireDIDs
	return c.Type == command.TypeExpireDIDs && proto.Unmarshal(c.Payload, &expire) == nil && len(expire.Dids) > 0
}

// checkCarried refuses a Once command, which adds an idempotency key to another command, if only the leader may
// propose the wrapped command.
func checkCarried(c *command.Command) *command.Result {
	var once command.Once
	if err := proto.Unmarshal(c.Payload, &once); err != nil {
		return newRefusal(command.CodeInvalidValue, "%s: the leader cannot read it: %v", c.Type, err)
	}
	if carried := command.Type(once.Type); uint32(carried) == once.Type && carried.LeaderOnly() {
		return newRefusal(command.CodeAccessDenied, "%s: only the leader itself makes the command that it carries, %s", c.Type, carried)
	}
	return nil
}

// newRefusal returns the result of a command that the leader refuses to append. The result has no log index,
// because the command never enters the log.
func newRefusal(code command.Code, format string, args ...any) *command.Result {
	return &command.Result{Code: code, Message: fmt.Sprintf(format, args...)}
}
