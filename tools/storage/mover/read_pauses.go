package mover

import (
	"maps"
	"time"
)

const (
	// longestReadPause is the maximum delay before a missing or wrong replica is read again. The pause doubles with
	// each attempt.
	longestReadPause = 6 * time.Hour
	// rememberedReads is the maximum number of replicas that the mover keeps in memory for one purpose.
	rememberedReads = 100_000
)

type readPause struct {
	until  time.Time
	length time.Duration
}

// readPauses has the backoffs of replicas that the catalogue lists until they are verified. With Config.Once, a pause
// never ends. Only one goroutine may use it.
type readPauses[K comparable] struct {
	config *Config
	paused map[K]readPause
}

func newReadPauses[K comparable](cfg *Config) readPauses[K] {
	return readPauses[K]{cfg, map[K]readPause{}}
}

func (p readPauses[K]) isPaused(key K) bool {
	pause, found := p.paused[key]
	return found && (p.config.Once || time.Now().Before(pause.until))
}

func (p readPauses[K]) pause(key K) {
	last, found := p.paused[key]
	if found || len(p.paused) < rememberedReads {
		length := min(max(2*last.length, p.config.Idle), longestReadPause)
		p.paused[key] = readPause{time.Now().Add(length), length}
	}
}

// forgetOldPauses drops the backoffs that ended long ago. Their replicas no longer wait for a verification, or they
// would have got a new backoff by now.
func (p readPauses[K]) forgetOldPauses() {
	maps.DeleteFunc(p.paused, func(_ K, pause readPause) bool {
		return !p.config.Once && time.Since(pause.until) > longestReadPause
	})
}
