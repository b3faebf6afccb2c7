package mover

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// silentFor is the time for which the mover avoids a storage that has not responded. Otherwise all
	// workers would wait for it.
	silentFor = 5 * time.Minute
	// mostExcluded is the maximum number of unresponsive RSEs that the mover excludes when it asks for copy jobs.
	// It lists them in an RSE expression, whose length is limited.
	mostExcluded = 100
)

var errSilent = fmt.Errorf("%w: the storage has not answered the last time, and is asked again in a few minutes", errStalled)

// silences lists the storages that have not responded. It maps the name of an RSE to the time until which the
// mover avoids it, and is safe for concurrent use.
type silences struct {
	sync.Map
	stalled stalledFiles
}

// isSilent reports whether the mover avoids an RSE because its storage recently failed to respond. When the period
// of avoidance is over, it returns false to one caller, who tries the storage again.
func (s *silences) isSilent(rse string) bool {
	until, silent := s.Load(rse)
	return silent && (time.Now().Before(until.(time.Time)) || !s.CompareAndSwap(rse, until, time.Now().Add(silentFor)))
}

// avoidRSE makes the mover avoid an RSE whose storage does not respond, for the duration silentFor.
func (s *silences) avoidRSE(rse string) { s.Store(rse, time.Now().Add(silentFor)) }

// noteResult takes the result of a request to the storage of an RSE. After a timeout the mover avoids the RSE, and
// after a response it no longer does.
func (s *silences) noteResult(ctx context.Context, rse string, err error) {
	var failed net.Error
	switch {
	// These results say nothing about the storage: the mover has stopped, the job's lease has expired, or a
	// deletion was called off because the file is an intact last copy. A timeout joined to that last error
	// (errIntact) comes from the catalogue.
	case ctx.Err() != nil || errors.Is(err, errIntact):
	case errors.Is(err, errStalled) || errors.As(err, &failed) && failed.Timeout():
		s.avoidRSE(rse)
	default:
		s.Delete(rse)
	}
}

// listRSEs returns the names of up to mostExcluded RSEs that the mover currently avoids because their storage did
// not respond.
func (s *silences) listRSEs() (all []string) {
	s.Range(func(rse, until any) bool {
		if time.Now().Before(until.(time.Time)) {
			all = append(all, rse.(string))
		}
		return len(all) < mostExcluded
	})
	slices.Sort(all)
	return all
}
