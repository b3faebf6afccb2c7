// Command dapple is the one binary of Dapple. Its commands are in the packages below, and package program lists them.
// The other files of this package tune the C allocator, which only the binary may do.
package main

import (
	"os"

	"github.com/dapple-catalogue/dapple/cmd/dapple/program"
)

func main() { os.Exit(program.Main()) }
