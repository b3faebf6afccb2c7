package fsm

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// entryBytes is the number of written bytes from which a log entry defers the further commands of accounts. All writes
// and results of an entry stay in memory until it ends. The number must never change.
const entryBytes = 4 << 20

// entryBudget counts the bytes that the running log entry has written.
type entryBudget struct {
	// level is the feature level at which the entry has begun. The budget applies from level 16 on.
	level   uint64
	written int
}

// begin starts the count for a log entry.
func (b *entryBudget) begin(v kv.View) (err error) {
	b.written = 0
	if b.level < kv.NewestFeatureLevel {
		b.level, err = kv.FeatureLevel(v)
	}
	return err
}

// charge counts a command that has run, also a refused one, whose writes stay in memory too.
func (b *entryBudget) charge(c *cost) {
	if c.exceeded != nil {
		b.written += entryBytes // the command's counters depend on the read at which it has noticed its refusal
		return
	}
	b.written += c.written + c.deletions
}

// defers reports whether a command must wait for a later entry.
func (b *entryBudget) defers(c *command.Command) bool {
	return b.level >= kv.Level16 && b.written >= entryBytes && !isClustersOwn(c)
}

// isClustersOwn reports whether the cluster itself may have issued a command. The leader declares suspicious replicas
// bad, and deletes old signing keys, in the name of root.
func isClustersOwn(c *command.Command) bool {
	return c.Issuer == "" || c.Issuer == account.Root && (c.Type == command.TypeDeclareDamaged || c.Type == command.TypeDeleteSigningKey)
}

// deferCommand returns the result of a command that was not executed because its entry is full. The sequence keeps it
// like any other, so no copy of the command runs, and its node can propose it again with a new sequence number.
func (m *Machine) deferCommand(index uint64, c *command.Command) command.Result {
	m.stats.countCommand(c.Type, outcomeDeferred)
	return command.Result{Code: command.CodeQueueFull, Index: index, Message: "the log entry is full"}
}
