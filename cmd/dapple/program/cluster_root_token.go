//go:build !windows

package program

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/node"
)

// clusterRootTokenCmd signs a token for root with the key in a member's data folder.
type clusterRootTokenCmd struct {
	cli.Result `embed:""`
	DataDir    string `required:"" help:"Data folder of a member. The node must be stopped, and the command changes nothing in its folder."`
}

// Run prints the token, and on standard error the commands that replace root's password with it.
func (c *clusterRootTokenCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = c.Text(s)
	token, err := node.SignRootToken(ctx, c.DataDir)
	if errors.Is(err, halt.ErrInUse) {
		return cli.WithCode(exitInUse, fmt.Errorf("%w\nStop the node that uses %s, run this command again, and then start the node", err, c.DataDir))
	}
	if err != nil {
		return withExitCode(err, c.DataDir)
	}

	if !c.JSON { // with --json, this stream is standard error, which may be logged
		if _, err = fmt.Fprintln(s.Out, token.Text); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.Err, rootTokenHelp, token.Expires.Format(time.DateTime), strings.Join(passwordCommands(token.Users), "\n  "))
	return c.Print(nil, map[string]any{"token": token.Text, "expires": token.Expires, "users": token.Users})
}

const rootTokenHelp = `The token is valid for root until %s, and cannot be renewed. Save it in a file that only you can read.
Start the node again, log in, and give root a new password:
  dapple login --url URL --token-file FILE
  %s
`

// passwordCommands returns a command that sets the password for each of root's user names, or one that adds a user name.
func passwordCommands(users []string) (commands []string) {
	if len(users) == 0 {
		return []string{"dapple account identity root USER"}
	}
	for _, user := range users {
		commands = append(commands, shell.Command("dapple account set-password --identity %s", user))
	}
	return commands
}
