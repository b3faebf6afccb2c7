package read

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCountingTerms(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for name, test := range map[string]struct {
		terms        []uint64
		need, voters int
		ok           bool
	}{
		"one of two":                  {[]uint64{7}, 1, 2, true},
		"the other failed":            {[]uint64{0, 7}, 1, 2, true},
		"two of four":                 {[]uint64{7, 0, 7}, 2, 4, true},
		"none":                        {[]uint64{0, 0}, 1, 2, false},
		"too few left":                {[]uint64{7, 0, 0, 0}, 2, 4, false},
		"not in the term yet":         {[]uint64{6, 6}, 1, 2, false},
		"a later term":                {[]uint64{8, 7}, 1, 2, false},
		"a later term after one vote": {[]uint64{7, 8, 7}, 2, 4, false},
		"no voter answers":            {nil, 1, 2, false},
	} {
		t.Run(name, func(t *testing.T) {
			terms := make(chan uint64, len(test.terms))
			for _, term := range test.terms {
				terms <- term
			}
			ctx := t.Context()
			if len(test.terms) == 0 {
				ctx = over
			}
			err := awaitConfirmations(ctx, terms, 7, test.need, test.voters)
			require.Equal(t, test.ok, err == nil, "%v", err)
		})
	}
}
