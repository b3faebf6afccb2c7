// Command releasego runs a command with the Go that a release was made with. Scripts that build a release call it:
//
//	go run ./test/compat/releasego COMMIT COMMAND...
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/dapple-catalogue/dapple/test/compat"
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "releasego:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, arguments []string) error {
	if len(arguments) < 2 {
		return errors.New("give a commit and a command")
	}
	tools, err := compat.FindToolchain(ctx, arguments[0])
	if err != nil {
		return err
	}

	cmd := tools.Command(ctx, arguments[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	return cmd.Run()
}
