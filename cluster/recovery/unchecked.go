package recovery

import (
	"context"

	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// The functions in this file take a path, and follow it wherever it leads. The commands use a pinned folder instead.

// Begin is like BeginIn for the folder at a path.
func Begin(dir, node, command string) error { return BeginIn(pinned.Unchecked(dir), node, command) }

// Found is like FoundIn for the folder at a path.
func Found(ctx context.Context, dir string, m StateMachine) (cluster string, err error) {
	return FoundIn(ctx, pinned.Unchecked(dir), m)
}

// Recover is like RecoverIn for the folder at a path.
func Recover(ctx context.Context, dir string, m StateMachine, force bool) (cluster string, err error) {
	return RecoverIn(ctx, pinned.Unchecked(dir), m, force)
}
