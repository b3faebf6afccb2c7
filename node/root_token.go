package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/httpapi/auth"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// SignRootToken signs a short-lived token for root with the key in the data folder of a stopped member. It changes
// nothing in the folder. It returns halt.ErrInUse if the node is running, and ErrNoDataFolder for another folder.
func SignRootToken(ctx context.Context, dataDir string) (token auth.RootToken, err error) {
	_, err = nodefile.LoadIdentity(dataDir)
	if errors.Is(err, nodefile.ErrNoIdentity) {
		return token, fmt.Errorf("%s: %w", dataDir, ErrNoDataFolder)
	}
	if err != nil {
		return token, halt.Classify(err)
	}

	log, err := raftlog.OpenStopped(dataDir)
	if err != nil {
		return token, err
	}
	defer log.Close() //nolint:errcheck // nothing was written
	stored, err := fsm.OpenStoppedUnverified(filepath.Join(dataDir, stateName))
	if err != nil {
		return token, err
	}
	defer stored.Close() //nolint:errcheck // nothing was written

	// After a crash, only the log may have the newest key and root's identities.
	machine, err := stored.OpenCopy()
	if err != nil {
		return token, err
	}
	defer machine.Close() //nolint:errcheck // the copy is discarded
	if err = applyRestOfLog(ctx, log, machine); err != nil {
		return token, err
	}

	view, err := machine.View()
	if err != nil {
		return token, err
	}
	defer view.Close()
	return auth.SignRootToken(view, stored.Index, time.Now())
}

// applyRestOfLog applies all entries that follow a machine's state, whether or not they are known to be committed.
func applyRestOfLog(ctx context.Context, log *raftlog.Store, machine *fsm.Machine) error {
	applied, term := machine.Position()
	if err := log.CheckBeginning(applied); err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}

	err = log.Read(applied+1, last, func(entry *raft.Log) bool {
		if entry.Term < term { // a snapshot has replaced the rest of the log
			return false
		}
		if entry.Type == raft.LogCommand || entry.Type == raft.LogConfiguration {
			machine.Apply(entry)
		}
		return ctx.Err() == nil && machine.Err() == nil
	})
	return errors.Join(err, machine.Err(), ctx.Err())
}
