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
	// mostExcluded is the maximum number of silent RSEs that a request for copies excludes. The length of an
	// RSE expression is limited.
	mostExcluded = 100
)

var errSilent = fmt.Errorf("%w: the storage has not answered the last time, and is asked again in a few minutes", errStalled)

// silences has the time until which nothing is asked of the storage of an RSE, by the name of the RSE.
type silences struct {
	sync.Map
	stalled stalledFiles
}

// has reports whether the storage of an RSE has just not answered. After a while, one job finds out whether it does again.
func (s *silences) has(rse string) bool {
	until, silent := s.Load(rse)
	return silent && (time.Now().Before(until.(time.Time)) || !s.CompareAndSwap(rse, until, time.Now().Add(silentFor)))
}

func (s *silences) pause(rse string) { s.Store(rse, time.Now().Add(silentFor)) }

// note remembers whether a storage has answered.
func (s *silences) note(ctx context.Context, rse string, err error) {
	var failed net.Error
	switch {
	case ctx.Err() != nil || errors.Is(err, errWhole): // the mover or the lease has ended, or the catalogue did not answer
	case errors.Is(err, errStalled) || errors.As(err, &failed) && failed.Timeout():
		s.pause(rse)
	default:
		s.Delete(rse)
	}
}

// rses returns RSEs that are left alone, up to mostExcluded.
func (s *silences) rses() (all []string) {
	s.Range(func(rse, until any) bool {
		if time.Now().Before(until.(time.Time)) {
			all = append(all, rse.(string))
		}
		return len(all) < mostExcluded
	})
	slices.Sort(all)
	return all
}
