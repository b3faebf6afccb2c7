package server

import (
	"context"
	"sync/atomic"
	"time"
)

// sharingDivisor sets the part of a timeout during which further callers share it.
const sharingDivisor = 100

// sharedTimeout gives one context to the callers that start at nearly the same time. A timer for each read would take
// 4 % of a lookup's processor time. It is safe for concurrent use.
type sharedTimeout struct {
	parent context.Context
	length time.Duration
	latest atomic.Pointer[runningTimeout]
}

type runningTimeout struct {
	ctx   context.Context
	began time.Time
}

// start returns a context that ends with the parent, or after 99 to 100 % of the timeout's length.
func (s *sharedTimeout) start() context.Context {
	if t := s.latest.Load(); t != nil && time.Since(t.began) < s.length/sharingDivisor {
		return t.ctx
	}

	began := time.Now()
	ctx, cancel := context.WithDeadline(s.parent, began.Add(s.length))
	context.AfterFunc(ctx, cancel) // no caller may end the context of the others

	s.latest.Store(&runningTimeout{ctx: ctx, began: began})
	return ctx
}
