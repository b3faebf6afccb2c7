package copycmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

// maxSilences is the number of consecutive unanswered transfers after which an RSE is given up.
const maxSilences = 3

var errStalled = errors.New("the storage is silent or too slow")

// storages limits the wait for each transfer, and remembers which RSEs do not respond. Otherwise every file would
// wait for an unresponsive RSE again. It is safe for concurrent use.
type storages struct {
	stall time.Duration

	mu   sync.Mutex
	rses map[string]health
}

type health struct {
	answers, silences int
	cause             error // the error of the last transfer that got no response
}

func newStorages(stall time.Duration) *storages {
	return &storages{stall: stall, rses: map[string]health{}}
}

func (s *storages) healthOf(rse string) health {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rses[rse]
}

// checkResponsive returns an error if maxSilences consecutive transfers at an RSE got no response.
func (s *storages) checkResponsive(rse string) error {
	if h := s.healthOf(rse); h.silences >= maxSilences {
		return fmt.Errorf("given up, because %d transfers in a row got no answer: %w", maxSilences, h.cause)
	}
	return nil
}

// noteResult updates an RSE's count of consecutive transfers that stalled or could not connect. before is the RSE's
// health when this transfer started. The failure is not counted if another transfer got a response meanwhile.
func (s *storages) noteResult(rse string, before health, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.rses[rse]
	var network *net.OpError
	switch {
	case !errors.Is(err, errStalled) && (!errors.As(err, &network) || network.Op != "dial"):
		h = health{answers: h.answers + 1}
	case h.answers == before.answers:
		h.silences, h.cause = h.silences+1, err
	}
	s.rses[rse] = h
}

// runTransfer runs work, which accesses a file at an RSE, and cancels it if it stalls. For a file on a local
// disk, work may still be running after runTransfer has returned an error.
func (s *storages) runTransfer(ctx context.Context, rse string, file storage.Replica, work func(context.Context, *watchdog.Watchdog) error) error {
	if err := s.checkResponsive(rse); err != nil {
		return err
	}
	before := s.healthOf(rse)
	ctx, w := watchdog.Start(ctx, s.stall, fmt.Errorf("%w: it has moved less than %d KiB in %s (--stall)", errStalled, watchdog.LeastProgress>>10, s.stall))
	defer w.Stop()
	var err error
	if storage.InFolder(file) {
		err = w.Await(watchdog.EndingTime, func() error { return work(ctx, w) })
	} else {
		err = work(ctx, w)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	s.noteResult(rse, before, err)
	return err
}
