package rule_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
)

// spender is a view that counts what kv.Spend is told.
type spender struct {
	kv.View
	spent int
}

func (s *spender) Spend(records int) error {
	s.spent += records
	return nil
}

// To find the RSEs of a rule counts as work of the command.
func TestPlacesOfRule(t *testing.T) {
	v := &spender{View: newStore(t).tx}
	places, err := (&rule.Rule{Expression: strings.Repeat("ONE|", 1000) + "TWO"}).Places(v)
	require.NoError(t, err)
	require.Len(t, places, 2)
	require.Greater(t, v.spent, 50)

	places, err = (&rule.Rule{Expression: "GONE"}).Places(v)
	require.NoError(t, err)
	require.Empty(t, places)
}
