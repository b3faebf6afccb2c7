package catalogue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

func TestIPv6HostsNeedLevel12(t *testing.T) {
	s := newDIDStore(t)
	for pfn, want := range map[string]rse.PFN{
		"dav://[::1]:80/a": {Scheme: "dav", Host: "[::1]", Port: 80, Path: "/a"},
		"dav://[::1]/a":    {Scheme: "dav", Host: "[::1]", Path: "/a"},
		"dav://[se]:80/a":  {Scheme: "dav", Host: "[se]", Port: 80, Path: "/a"},
	} {
		parsed, err := rse.ParsePFN(pfn, true)
		require.NoError(t, err)
		require.Equal(t, want, parsed)
		for _, level := range []uint64{kv.Level11, kv.Level12} {
			kv.PutFeatureLevel(s.tx, level)
			refused, err := rse.RefusesHost(s.tx, pfn)
			require.NoError(t, err)
			require.Equal(t, level == kv.Level11 && want.Host == "[::1]", refused, pfn)
		}
	}
}
