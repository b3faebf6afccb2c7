package traces

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

const (
	// accessesPerCommand bounds what one command writes, since all others wait for it.
	accessesPerCommand = 500
	// deliveryTime is the time limit for writing the accesses of a batch to the log. lastTime is the limit
	// while the node stops.
	deliveryTime, lastTime = 10 * time.Second, time.Second
)

// deliver passes on what has come since the last time. within bounds how long the accesses may take
// to come into the log.
func (in *Inbox) deliver(within time.Duration) {
	in.mu.Lock()
	b := in.batch
	in.batch = nil
	in.mu.Unlock()
	if b == nil {
		return
	}
	if len(b.lines) > 0 {
		_, _ = in.file.Write(b.lines) // the file queues them, and counts those that it drops
	}
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	in.propose(ctx, b)
}

// propose notes the accesses of a batch in the catalogue. It tries once: under pressure, other
// writes are worth more.
func (in *Inbox) propose(ctx context.Context, b *batch) {
	c, left := &command.NoteAccess{}, len(b.accesses)
	for a := range b.accesses {
		c.Accesses = append(c.Accesses, &command.Access{Scope: a.scope, Name: a.name, Rse: a.rse})
		left--
		if len(c.Accesses) < accessesPerCommand && left > 0 {
			continue
		}
		if err := in.note(ctx, c); err != nil {
			in.metrics.drop(dropAccesses, len(c.Accesses)+left)
			in.log.Debug("accesses could not be noted", "accesses", len(c.Accesses)+left, "error", err)
			return
		}
		c.Accesses = c.Accesses[:0]
	}
}

func (in *Inbox) note(ctx context.Context, c *command.NoteAccess) error {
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

// Close passes on what is left. The Inbox must not be used afterwards.
func (in *Inbox) Close() {
	in.deliver(lastTime)
	if in.file != nil {
		_ = in.file.Close() // it logs lines that are lost
	}
}
