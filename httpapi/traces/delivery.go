package traces

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

const (
	// accessesPerCommand is the maximum number of reported reads that one command records. A larger command delays all
	// others for longer.
	accessesPerCommand = 500
	// flushTimeout is the time limit for committing a batch of file accesses, which clients have reported, to the
	// Raft log. finalFlushTimeout is the limit while the node stops.
	flushTimeout, finalFlushTimeout = 10 * time.Second, time.Second
)

// flushBatch records the file accesses that the collected traces report in the catalogue.
// within is the timeout for the writes to the catalogue.
func (in *Inbox) flushBatch(within time.Duration) {
	in.mu.Lock()
	b := in.batch
	in.batch = nil
	in.mu.Unlock()
	if b == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	in.proposeAccesses(ctx, b)
}

// proposeAccesses records the accesses of a batch in the catalogue. It does not retry, because other writes
// matter more under load.
func (in *Inbox) proposeAccesses(ctx context.Context, b *batch) {
	c, left := &command.NoteAccess{}, len(b.accesses)
	for a := range b.accesses {
		c.Accesses = append(c.Accesses, &command.Access{Scope: a.scope, Name: a.name, Rse: a.rse})
		left--
		if len(c.Accesses) < accessesPerCommand && left > 0 {
			continue
		}
		if err := in.proposeCommand(ctx, c); err != nil {
			in.metrics.countDropped(dropAccesses, len(c.Accesses)+left)
			in.log.Debug("accesses could not be noted", "accesses", len(c.Accesses)+left, "error", err)
			return
		}
		c.Accesses = c.Accesses[:0]
	}
}

func (in *Inbox) proposeCommand(ctx context.Context, c *command.NoteAccess) error {
	payload, err := proto.Marshal(c)
	if err != nil {
		return err
	}
	if err := in.proposer.Admit("", 1, len(payload)); err != nil {
		return err
	}
	result, err := in.proposer.Propose(ctx, command.TypeNoteAccess, "", payload)
	if err == nil && result.Code != command.CodeOK {
		err = &command.Error{Code: result.Code, Message: result.Message}
	}
	return err
}

// Close flushes the last batch and closes the trace file. The Inbox must not be used afterwards.
func (in *Inbox) Close() {
	in.flushBatch(finalFlushTimeout)
	if in.file != nil {
		_ = in.file.Close() // Close itself logs any lines that it could not write
	}
}
