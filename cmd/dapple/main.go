// Command dapple is the one binary of Dapple. Its commands are below the folder cli, and cli/program lists them.
// The other files of this package tune the C allocator, which only the binary may do.
package main

import (
	"os"

	"github.com/dapple-catalogue/dapple/cli/program"
)

func main() { os.Exit(program.Main()) }
