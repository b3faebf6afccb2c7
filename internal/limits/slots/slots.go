// Package slots bounds how many tasks run at once, in total and for each client.
package slots

import (
	"cmp"
	"context"
	"math"
	"sync"

	"golang.org/x/sync/semaphore"
)

// Slots lets tasks wait for a slot in the order of their arrival. The tasks of one client wait for each other first,
// so that they cannot fill the queue of all. It is safe for concurrent use.
type Slots struct {
	all       *semaphore.Weighted
	perClient int

	mu      sync.Mutex
	clients map[string]*client
}

type client struct {
	slots *semaphore.Weighted
	tasks int // that have a slot or wait for one
}

// New returns Slots with a limit for each client and one for all. A total of 0 is no limit.
func New(perClient, total int) *Slots {
	return &Slots{all: semaphore.NewWeighted(int64(cmp.Or(total, math.MaxInt))), perClient: perClient, clients: map[string]*client{}}
}

// Take waits for a slot, and returns the function that frees it. It returns the error of the context if that ends first.
func (s *Slots) Take(ctx context.Context, name string) (free func(), err error) {
	return s.TakeMany(ctx, name, 1)
}

// TakeMany is Take for a task that needs n of its client's slots, or all if there are fewer. It counts once in the total.
func (s *Slots) TakeMany(ctx context.Context, name string, n int) (free func(), err error) {
	c, own := s.join(name), int64(min(n, s.perClient))
	if err := c.slots.Acquire(ctx, own); err != nil {
		s.leave(name, c)
		return nil, err
	}
	if err := s.all.Acquire(ctx, 1); err != nil {
		c.slots.Release(own)
		s.leave(name, c)
		return nil, err
	}
	return func() {
		s.all.Release(1)
		c.slots.Release(own)
		s.leave(name, c)
	}, nil
}

func (s *Slots) join(name string) *client {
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

func (s *Slots) leave(name string, c *client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.tasks--; c.tasks == 0 {
		delete(s.clients, name)
	}
}
