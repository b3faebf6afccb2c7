// Command dapple is the one binary of Dapple. Its commands are in the packages below, and package program lists them.
package main

import (
	"os"

	_ "github.com/dapple-catalogue/dapple/cmd/dapple/allocator" // tunes the C allocator
	"github.com/dapple-catalogue/dapple/cmd/dapple/program"
)

func main() { os.Exit(program.Main()) }
