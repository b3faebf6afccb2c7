// Package slots bounds how many tasks run at once, in total and for each client.
package slots

import (
	"context"
	"sync"
)

// Slots lets tasks wait for a slot in the order of their arrival. The tasks of one client wait for each other first,
// so that they cannot fill the queue of all. It is safe for concurrent use.
type Slots struct {
	all       chan struct{} // nil without a total limit
	perClient int

	mu      sync.Mutex
	clients map[string]*client
}

type client struct {
	slots chan struct{}
	tasks int // that have a slot or wait for one
}

// New returns Slots with a limit for each client and one for all. A total of 0 is no limit.
func New(perClient, total int) *Slots {
	s := &Slots{perClient: perClient, clients: map[string]*client{}}
	if total > 0 {
		s.all = make(chan struct{}, total)
	}
	return s
}

// Take waits for a slot, and returns the function that frees it. It returns the error of the context if that ends first.
func (s *Slots) Take(ctx context.Context, name string) (free func(), err error) {
	c := s.join(name)
	if err := enter(ctx, c.slots); err != nil {
		s.leave(name, c)
		return nil, err
	}
	if err := enter(ctx, s.all); err != nil {
		<-c.slots
		s.leave(name, c)
		return nil, err
	}
	return func() {
		if s.all != nil {
			<-s.all
		}
		<-c.slots
		s.leave(name, c)
	}, nil
}

// Busy reports whether a task of the client has a slot or waits for one.
func (s *Slots) Busy(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.clients[name] != nil
}

func enter(ctx context.Context, slots chan struct{}) error {
	if slots == nil {
		return nil
	}
	select {
	case slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *Slots) join(name string) *client {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.clients[name]
	if c == nil {
		c = &client{slots: make(chan struct{}, s.perClient)}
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
