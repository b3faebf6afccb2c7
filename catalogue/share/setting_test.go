package share

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func TestSettings(t *testing.T) {
	require.NoError(t, Check("work", "1000"))
	for _, value := range []string{"999", "-1", "1e6", "many", "1000000001"} {
		require.ErrorContains(t, Check("work", value), "'share/work' must be a whole number from 1000 to 1000000000", value)
	}
	require.ErrorContains(t, Check("none", "1"), "the shares are share/collections-above, ")

	store := kv.NewMemStore()
	for _, want := range []int{1000, 7} {
		got, err := RulesAbove.In(store)
		require.NoError(t, err)
		require.Equal(t, want, got)
		kv.PutSetting(store, RulesAbove.Setting(), "7")
	}
}
