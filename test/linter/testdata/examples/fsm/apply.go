// Package fsm must be without clock and chance.
package fsm

import (
	"math/rand/v2"
	"os"
	clock "time"
)

// Apply differs from node to node.
func Apply() []any {
	started := clock.Now() // want forbidigo
	return []any{
		started,
		rand.Int(),     // want forbidigo
		os.Getenv("A"), // want forbidigo
		clock.Unix(0, 0),
	}
}
