package storage

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestListingOfADiskThatHangsEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, hangs := range []bool{false, true} {
			answers, seen := make(chan struct{}), 0
			list := UntilSilent(func(_ context.Context, visit func(File) error) error {
				for range 3 {
					time.Sleep(50 * time.Second)
					if err := visit(File{}); err != nil {
						return err
					}
				}
				if hangs {
					<-answers
				}
				return nil
			}, time.Minute)
			err := list(t.Context(), func(File) error {
				time.Sleep(time.Hour) // is not the storage's
				seen++
				return nil
			})
			close(answers)
			require.Equal(t, 3, seen)
			require.Equal(t, hangs, err != nil, err)
		}
	})
}
