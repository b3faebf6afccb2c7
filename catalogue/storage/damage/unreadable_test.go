package damage_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/command"
)

func TestIOErrorsMakeNoReplicaBad(t *testing.T) {
	s, search := newStore(t, "a"), &damage.Search{}
	s.set("enable_suspicious_file_recovery", "true")
	s.report("HERE", "a", 4)
	for _, reason := range []string{"read by a mover: it cannot be read", "found by dapple verify: it cannot be read"} {
		done(s, catalogue.DeclareSuspicious, &command.DeclareSuspicious{Reason: reason, Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: "HERE"}}})
	}
	require.Empty(t, s.found(search))
	s.report("HERE", "a", 1)
	require.Equal(t, []string{"a"}, s.found(search))
}
