package slots

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLimits(t *testing.T) {
	s := New(1, 2)
	refused := func(name string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		_, err := s.Take(ctx, name)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	}
	freeEve, err := s.Take(t.Context(), "eve")
	require.NoError(t, err)
	refused("eve")
	freeAnn, err := s.Take(t.Context(), "ann")
	require.NoError(t, err)
	refused("joe")
	require.Len(t, s.clients, 2)

	freeEve()
	freeJoe, err := s.Take(t.Context(), "joe")
	require.NoError(t, err)
	freeAnn()
	freeJoe()
	require.Empty(t, s.clients)
}
