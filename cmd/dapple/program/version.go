package program

import (
	"fmt"
	"runtime"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/version"
)

type versionCmd struct {
	cli.Result `embed:""`
}

// Run prints the version of Dapple and of the Go that built it.
func (c *versionCmd) Run(s *cli.Streams) error {
	s = c.Text(s)
	_, err := fmt.Fprintf(s.Out, "dapple %s (%s %s/%s)\n", version.String(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
	return c.Print(err, map[string]any{"version": version.String(), "go": runtime.Version(), "os": runtime.GOOS, "arch": runtime.GOARCH})
}
