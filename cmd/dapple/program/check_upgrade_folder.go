//go:build !windows

package program

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/upgrade"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/fsm"
)

// planOfFolder lists the effects of an upgrade from the data folder of a stopped node. The old version can still
// use the folder afterwards. After a crash, the latest writes are only in the Raft log, so planOfFolder applies
// them to a scratch copy of the state.
func planOfFolder(ctx context.Context, dir string) (plan upgrade.Plan, err error) {
	if _, err := os.Stat(filepath.Join(dir, raftlog.FileName)); err != nil {
		return plan, fmt.Errorf("%s is not the data folder of a node: %w", dir, err)
	}
	log, err := raftlog.OpenStopped(dir) // its lock keeps a node from starting meanwhile
	if err != nil {
		return plan, err
	}
	defer log.Close() //nolint:errcheck // nothing was written
	scratch, err := os.MkdirTemp("", "dapple-check-upgrade-")
	if err != nil {
		return plan, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	if err := linkState(filepath.Join(dir, "state"), scratch); err != nil {
		return plan, err
	}
	machine, err := fsm.Open(fsm.Config{Dir: scratch})
	if err != nil {
		return plan, err
	}
	defer func() { err = errors.Join(err, machine.Close()) }()
	if err := replayLog(ctx, log, machine); err != nil {
		return plan, err
	}
	v, err := machine.View()
	if err != nil {
		return plan, err
	}
	defer v.Close()
	return upgrade.List(v, kv.NewestFeatureLevel, time.Now().UnixMicro(), upgrade.Looks)
}

// linkState copies a state folder. It links the store's table files instead of copying them, because they are
// large and never change.
func linkState(state, to string) error {
	state, err := filepath.Abs(state)
	if err != nil {
		return err
	}
	return fs.WalkDir(os.DirFS(state), ".", func(name string, entry fs.DirEntry, err error) error {
		from, target := filepath.Join(state, name), filepath.Join(to, name)
		switch {
		case err != nil:
			return fmt.Errorf("%s: %w", state, err)
		case entry.IsDir():
			return os.MkdirAll(target, 0o700)
		case strings.HasSuffix(name, ".sst"):
			return os.Symlink(from, target)
		}
		content, err := os.ReadFile(from)
		if err != nil {
			return err
		}
		return os.WriteFile(target, content, 0o600)
	})
}

// replayLog applies the log entries that the state machine has not applied yet.
func replayLog(ctx context.Context, log *raftlog.Store, machine *fsm.Machine) error {
	last, err := log.LastIndex()
	for index := machine.AppliedIndex() + 1; err == nil && index <= last; index++ {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			return fmt.Errorf("entry %d of the log: %w", index, err)
		}
		if entry.Type == raft.LogCommand || entry.Type == raft.LogConfiguration {
			machine.Apply(&entry)
		}
		err = errors.Join(machine.Err(), ctx.Err())
	}
	return err
}
