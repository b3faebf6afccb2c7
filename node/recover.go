package node

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/fsm"
)

// Remains says what the data folder of one member has of its cluster.
type Remains struct {
	recovery.Remains
	// Applied is the last entry that is in the state, and Written when it was written. Later ones are
	// in the log.
	Applied uint64
	Written time.Time
}

// SurveyRemains returns what the data folder of a stopped node has. It changes no file.
func SurveyRemains(ctx context.Context, dataDir string) (r Remains, err error) {
	dir := filepath.Join(dataDir, "state")
	if _, err = os.Stat(dir); err != nil {
		return r, err
	}
	state, err := fsm.OpenStoppedUnverified(dir)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, state.Close()) }()
	if r.Remains, err = recovery.SurveyStopped(ctx, dataDir, replication.Mark{Term: state.Term, Index: state.Index}, state.Members); err != nil {
		return r, err
	}
	_, written, err := kv.Clock(state.View())
	r.Applied, r.Written = state.Index, time.UnixMicro(written).UTC()
	return r, err
}

// Recover makes the node whose data folder it is the only voter of a new cluster, and returns the id
// of that one. The node must be stopped. It returns recovery.ErrOthersRun, unless forced, if another
// member answers.
func Recover(ctx context.Context, dataDir string, force bool) (cluster string, err error) {
	err = withStoppedState(dataDir, func(m *fsm.Machine) error {
		cluster, err = recovery.Recover(ctx, dataDir, m, force)
		return err
	})
	return cluster, err
}

// RecoverAt is Recover for a cluster whose log time is ahead. It also sets the log time back to now, together
// with the times of records that are later. It leaves the ends of lifetimes unchanged, so nothing expires early.
func RecoverAt(ctx context.Context, dataDir string, force bool, now time.Time) (cluster string, err error) {
	err = withStoppedState(dataDir, func(m *fsm.Machine) error {
		cluster, err = recovery.Recover(ctx, dataDir, rewinding{m, now}, force)
		return err
	})
	return cluster, err
}

// rewinding is a state machine that sets its log time back when it gets a new cluster id. By then the rest of
// the log is applied, and the folder is still marked as unfinished.
type rewinding struct {
	*fsm.Machine
	to time.Time
}

func (r rewinding) Refound(ctx context.Context, id [16]byte, replace bool) error {
	if err := r.Rewind(ctx, r.to.UnixMicro()); err != nil {
		return err
	}
	return r.Machine.Refound(ctx, id, replace)
}

// withStoppedState opens the state of a node that does not run.
func withStoppedState(dataDir string, work func(*fsm.Machine) error) (err error) {
	dir := filepath.Join(dataDir, "state")
	if _, err := os.Stat(dir); err != nil {
		return err
	}
	m, err := fsm.Open(fsm.Config{Dir: dir})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Close()) }()
	return work(m)
}
