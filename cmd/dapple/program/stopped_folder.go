//go:build !windows

package program

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// pinStoppedFolder pins the data folder of a stopped node, for a command that first shows its content and then changes
// it. check fails once the path leads to another folder than the one that was shown.
func pinStoppedFolder(dataDir string) (check func() error, release func(), err error) {
	folder, err := pinned.Open(dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("%s is not the data folder of a node: %w", dataDir, err)
	}
	if err != nil {
		return nil, nil, explainUnopenedFolder(dataDir, err)
	}

	releaseState, err := folder.PinSubfolder("state")
	if err != nil {
		releaseState = func() {} // the command reports an unusable state itself
	}

	return folder.Check, func() {
		releaseState()
		_ = folder.Close() // the functions of package node have checked their own changes
	}, nil
}

// explainUnopenedFolder gives the exit code for missing permissions only if the user can enter the folder. Otherwise,
// nothing shows that it is a data folder.
func explainUnopenedFolder(dataDir string, cause error) error {
	err := fmt.Errorf("user id %d cannot open the data folder: %w", os.Geteuid(), cause)
	if _, notEntered := os.Stat(dataDir + "/."); notEntered != nil {
		return err
	}
	return withExitCode(halt.Classify(err), dataDir)
}
