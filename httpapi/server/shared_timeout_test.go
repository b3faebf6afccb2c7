package server

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestEachCallerOfASharedTimeoutGetsNearlyAllOfIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		timeout := sharedTimeout{parent: t.Context(), length: time.Second}
		contexts := map[context.Context]bool{}

		var callers sync.WaitGroup
		for range 3000 {
			ctx, began := timeout.start(), time.Now()
			contexts[ctx] = true
			callers.Go(func() {
				<-ctx.Done()
				assert.InDelta(t, 995*time.Millisecond, time.Since(began), float64(5*time.Millisecond))
			})
			time.Sleep(time.Millisecond)
		}
		callers.Wait()

		assert.Len(t, contexts, 300)
	})
}

func TestSharedTimeoutEndsWithItsParent(t *testing.T) {
	parent, stop := context.WithCancel(t.Context())
	timeout := sharedTimeout{parent: parent, length: time.Hour}
	ctx := timeout.start()

	stop()

	assert.ErrorIs(t, ctx.Err(), context.Canceled)
	assert.ErrorIs(t, timeout.start().Err(), context.Canceled)
}
