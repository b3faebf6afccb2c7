package program

import (
	"github.com/alecthomas/kong"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// On Windows there is only the command line for a cluster that runs elsewhere.
type (
	serverCommands struct{}
	folderCommands struct{}
)

const (
	exitFailure = cli.ExitFailure
	exitUsage   = cli.ExitUsage
)

func declareServerTags() kong.Option { return kong.Vars{} }
