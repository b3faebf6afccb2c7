// Package slots bounds how many tasks run at once, in total and for each client.
package slots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"

	"golang.org/x/sync/semaphore"
)

// ErrOwnLimit means that a task gave up waiting while its client's other tasks held all of that
// client's slots.
var ErrOwnLimit = errors.New("the client has all its slots")

// Slots is a semaphore with a total limit and a limit per client. Tasks get slots in the order of their
// arrival. A client's tasks queue behind each other first, so that they cannot fill the shared queue.
// Slots is safe for concurrent use.
type Slots struct {
	all       *semaphore.Weighted
	perClient int

	mu      sync.Mutex
	clients map[string]*client
}

type client struct {
	slots *semaphore.Weighted
	tasks int // number of tasks that hold or wait for a slot
}

// New returns Slots with a limit per client and a total limit. A total of 0 means no limit.
func New(perClient, total int) *Slots {
	return &Slots{all: semaphore.NewWeighted(int64(cmp.Or(total, math.MaxInt))), perClient: perClient, clients: map[string]*client{}}
}

// Take waits for a slot for the client name, and returns the function that frees it. If ctx ends first,
// it returns the context's error, wrapped in ErrOwnLimit if the client's other tasks held all its slots.
func (s *Slots) Take(ctx context.Context, name string) (free func(), err error) {
	return s.TakeMany(ctx, name, 1)
}

// TakeMany waits for n of the client's slots, and returns the function that frees them, like Take. n must not
// exceed the limit per client. The task takes only one slot of the total limit.
func (s *Slots) TakeMany(ctx context.Context, name string, n int) (free func(), err error) {
	c, own := s.registerTask(name), int64(n)
	if err := c.slots.Acquire(ctx, own); err != nil {
		s.unregisterTask(name, c)
		return nil, fmt.Errorf("%w: %w", ErrOwnLimit, err)
	}
	if err := s.all.Acquire(ctx, 1); err != nil {
		c.slots.Release(own)
		s.unregisterTask(name, c)
		return nil, err
	}
	return s.freeFunc(name, c, own), nil
}

// TryTake is Take without a wait. It returns nil if no slot is free, or if an earlier task waits for it.
func (s *Slots) TryTake(name string) (free func()) {
	c := s.registerTask(name)
	if c.slots.TryAcquire(1) {
		if s.all.TryAcquire(1) {
			return s.freeFunc(name, c, 1)
		}
		c.slots.Release(1)
	}
	s.unregisterTask(name, c)
	return nil
}

func (s *Slots) freeFunc(name string, c *client, own int64) func() {
	return func() {
		s.all.Release(1)
		c.slots.Release(own)
		s.unregisterTask(name, c)
	}
}

// HasOthers reports whether a task of another client than name holds a slot or waits for one.
func (s *Slots) HasOthers(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.clients) > 1 || len(s.clients) == 1 && s.clients[name] == nil
}

func (s *Slots) registerTask(name string) *client {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.clients[name]
	if c == nil {
		c = &client{slots: semaphore.NewWeighted(int64(s.perClient))}
		s.clients[name] = c
	}
	c.tasks++
	return c
}

func (s *Slots) unregisterTask(name string, c *client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.tasks--; c.tasks == 0 {
		delete(s.clients, name)
	}
}
