package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// An upload has a tombstone until it gets a rule. If that copy is in doubt, the other one may be all that is left.
func TestReplicaStaysWhileAnUploadIsInDoubt(t *testing.T) {
	s := newStore(t, "a")
	const later = 3600 * second
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10, Tombstone: s.now + later}}})
	done(s, rse.Update, &command.UpdateRSE{Name: "THERE", Settings: &command.RSESettings{AvailabilityRead: new(false)}})
	s.obsolete("HERE", "a")
	require.Empty(t, s.doomed(&command.LeaseDeletions{RseExpression: "HERE"}))
	s.now += 2 * later
	require.Equal(t, []string{"a"}, names(s.doomed(&command.LeaseDeletions{RseExpression: "HERE"})))
}

// The declaration may be a mistake, so a mover must read the file, although a copy of another file is to get its path.
func TestLastCopyOfALostFileIsNotForgottenUnread(t *testing.T) {
	s := newStore(t, "a")
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "THERE", Key: "lfn2pfn_algorithm", Value: "identity"})
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "/a", Bytes: 10}}})
	s.want("a", 3)
	require.NotNil(t, s.replica("a", "THERE"))
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: catalogue.SettingLostGrace, Value: "0s"}})
	done(s, catalogue.DeclareBad, &command.DeclareBad{Reason: "x", Replicas: []*command.ReplicaAt{{Scope: "s", Name: "/a", Rse: "THERE"}}})
	s.issuer = ""
	done(s, rule.LoseFiles, &command.LoseFiles{Limit: 10})
	s.issuer = "root"
	require.Equal(t, []string{"/a"}, s.doomedThere())
}

// The path of the copy is taken, so the rule is stuck without a lock.
func TestLastCopyStaysForARuleWithoutALock(t *testing.T) {
	s := newStore(t, "/a")
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "THERE", Key: "lfn2pfn_algorithm", Value: "identity"})
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	s.obsolete("HERE", "/a")
	require.True(t, s.want("/a", 3).Unmet)
	require.Empty(t, s.doomed(&command.LeaseDeletions{}))
	s.endRule(1)
	require.Equal(t, []string{"/a"}, names(s.doomed(&command.LeaseDeletions{})))
}
