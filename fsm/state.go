package fsm

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
)

// state holds the bookkeeping that the state machine keeps in memory, such as the applied log position and the
// membership. Between two commits to the store, it is newer than the stored copy.
type state struct {
	applied position
	terms   timeline
	members membership
	// revision is the number of the last event in the change feed, or of the last command if that emitted no events.
	revision  uint64
	feed      changes.Feed
	time      int64 // log time of the last entry, microseconds
	sequences sequences
	// timeStands is set if the log time (the timestamp of the last log entry) is ahead of the leader's clock. The
	// entry being applied has then advanced the log time by only a microsecond.
	timeStands bool
	// clusterID is nil until the Genesis command, which creates the cluster's catalogue, has been applied.
	clusterID *[16]byte
	// bounded is set once the feature level is known to be at least 9, from which the limits on a command's cost apply.
	bounded bool
	// debts tracks how much work each account's commands have caused in the state machine beyond the account's
	// permitted rate, at feature levels 10 and 11.
	debts share.Debts
	lone  share.Lone
	burst share.Burst
	entry entryBudget

	membersChanged, feedChanged, termsChanged bool // whether the membership, change feed or Raft term history has uncommitted changes
}

type position struct{ index, term uint64 }

// membership is Raft's configuration and the index of the entry that made it.
type membership struct {
	index   uint64
	servers []raft.Server
}

func (a membership) equal(b membership) bool {
	return a.index == b.index && slices.Equal(a.servers, b.servers)
}

func (a membership) raftConfiguration() raft.Configuration {
	return raft.Configuration{Servers: slices.Clone(a.servers)}
}

// The names of the store's keys that each node keeps for itself (its applied log position and the membership), and
// the format number of their records. They are written to disk, so they must not change.
const (
	localApplied = "applied"
	localMembers = "members"
	localFormat  = 1
)

func loadState(v kv.View) (*state, error) {
	s := &state{}
	var err error
	if s.applied, s.members, err = readLocal(v.Get); err != nil {
		return nil, err
	}
	if s.terms, s.termsChanged, err = loadTimeline(v, s.applied); err != nil {
		return nil, err
	}
	if err = checkVersions(v); err != nil {
		return nil, err
	}
	if s.revision, s.time, err = kv.Clock(v); err != nil {
		return nil, err
	}
	if s.feed, err = changes.GetFeed(v); err != nil {
		return nil, err
	}
	id, found, err := kv.ClusterID(v)
	if err != nil {
		return nil, err
	}
	if found {
		s.clusterID = &id
	}
	if s.debts, err = share.LoadDebts(v); err != nil {
		return nil, err
	}
	if s.lone, err = share.LoadLone(v); err != nil {
		return nil, err
	}
	s.sequences, err = loadSequences(v)
	return s, err
}

// advanceTo records p as the last applied log position, and adds it to the history of Raft terms.
func (s *state) advanceTo(p position) {
	s.applied = p
	terms, begins := s.terms.extendTo(p)
	s.terms, s.termsChanged = terms, s.termsChanged || begins
}

// errUnknownVersion is returned for a store that was written by a newer release, or by a development build between
// two releases.
var errUnknownVersion = errors.New("the catalogue has a version that this program does not know")

// checkVersions returns errUnknownVersion if the store's schema version or feature level is not one that this
// release or an earlier one writes.
func checkVersions(v kv.View) error {
	schema, err := kv.Schema(v)
	if err != nil {
		return err
	}
	level, err := kv.FeatureLevel(v)
	switch {
	case err != nil:
		return err
	case schema != 0 && schema != kv.SchemaVersion: // the version is 0 until a cluster has been formed
		return fmt.Errorf("%w: schema version %d instead of %d", errUnknownVersion, schema, kv.SchemaVersion)
	case level > kv.NewestFeatureLevel || level > 0 && level < kv.Level8:
		return fmt.Errorf("%w: feature level %d; it knows 0 and %d to %d", errUnknownVersion, level, kv.Level8, kv.NewestFeatureLevel)
	}
	return nil
}
