package damage_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/command"
)

// Reports had no effect below kv.Level9. At that level they counted already, and keep counting.
func TestReportsFromBeforeTheUpgrade(t *testing.T) {
	for from, atOnce := range map[uint64][]string{kv.Level8: nil, kv.Level9: {"a"}} {
		s, search := newStore(t, "a", "b"), &damage.Search{}
		kv.PutFeatureLevel(s.tx, from)
		s.set("enable_suspicious_file_recovery", "true")
		s.report("HERE", "a", 5)
		s.report("HERE", "b", 4)
		s.issuer = ""
		done(s, catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.Level10})
		s.issuer = "root"
		require.Equal(t, atOnce, s.found(search), "from level %d", from)
		s.report("HERE", "b", 4)
		require.Equal(t, from == kv.Level9, len(s.found(search)) == 1, "from level %d", from)
		if from == kv.Level8 {
			s.report("HERE", "b", 1)
			require.Equal(t, []string{"b"}, s.found(search))
		}
	}
}
