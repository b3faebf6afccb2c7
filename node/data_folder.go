package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	// stateName is the name of the state machine's folder in the data folder.
	stateName = "state"
	// folderInterval is the interval at which a node checks that the path of its data folder still leads there.
	folderInterval = time.Second
)

// openState opens the state machine in a data folder, and creates its folder if that is missing. Call release after
// the machine is closed.
func openState(folder *pinned.Folder, cfg fsm.Config) (m *fsm.Machine, release func(), err error) {
	cfg.Dir = folder.Path(stateName)
	if err = folder.MkdirAll(cfg.Dir); err == nil {
		release, err = folder.PinSubfolder(stateName)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("open state folder %s: %w", cfg.Dir, halt.Classify(err))
	}

	m, err = fsm.Open(cfg.On(newStateDisk(folder)))
	if err != nil {
		release()
		return nil, nil, err
	}
	return m, release, nil
}

// openFolder pins the node's data folder, and makes it private. It creates a missing folder.
func (n *Node) openFolder(cfg Config) (err error) {
	if n.folder, err = pinned.Create(cfg.DataDir); err != nil {
		return halt.Classify(fmt.Errorf("data folder: %w", err))
	}
	return secureFolder(n.folder, cfg.Logger)
}

// openMachine opens the node's state machine in its data folder, or on the disk that a test has set.
func (n *Node) openMachine(cfg Config, state fsm.Config) (err error) {
	if cfg.StateDisk == nil {
		n.machine, n.releaseState, err = openState(n.folder, state)
		return err
	}

	state.Dir = n.folder.Path(stateName)
	n.machine, err = fsm.Open(state.On(cfg.StateDisk))
	return err
}

// watchFolder fails the node once another folder, or none, has the path of its data folder. Without it, a node that
// waits for a cluster would notice that only at its next write.
func (n *Node) watchFolder(ctx context.Context) {
	timing.Repeat(ctx, folderInterval, func() {
		if swap, ok := errors.AsType[*halt.SwapError](n.folder.Check()); ok {
			n.fail(swap)
		}
	})
}

// closeFolder releases the data folder. It returns an error if the folder was swapped.
func (n *Node) closeFolder() error {
	if n.releaseState != nil {
		n.releaseState()
	}
	if n.folder == nil {
		return nil
	}
	return n.folder.Close()
}

// inFolder runs a command in the data folder of a stopped node. After a swap, it returns only that error: the swap
// explains any failure, and the folder that has the path lacks the command's result.
func inFolder(open func(string) (*pinned.Folder, error), dataDir string, command func(*pinned.Folder) error) error {
	folder, err := open(dataDir)
	if err != nil {
		return halt.Classify(err)
	}

	err = command(folder)
	if swap := folder.Close(); swap != nil {
		return swap
	}
	return err
}
