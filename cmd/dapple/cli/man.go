package cli

import (
	"fmt"

	"github.com/alecthomas/kong"
	mangokong "github.com/alecthomas/mango-kong"
	"github.com/muesli/roff"
)

// manCmd prints the manual page, which has all commands and flags.
type manCmd struct{}

const manDescription = `Dapple records which copies of which files exist at which storage elements. It speaks Rucio's REST API.
Start with "dapple login"; the commands that follow then need no flags for the nodes and the user.`

const manExitStatus = `0 if all went well, 1 for a failure, 2 for wrong flags or arguments.
Commands that ask a cluster also end with 5 (not logged in), 6 (not allowed), 7 (not found), 8 (conflict) or 9 (try again later).`

// Run prints the manual page in roff format.
func (manCmd) Run(parser *kong.Kong, s *Streams) error {
	root := *parser.Model.Node
	root.Help, root.Detail = "replicated catalogue of files", manDescription
	page := mangokong.NewManPage(1, &kong.Application{Node: &root}).WithSection("Exit status", manExitStatus)
	_, err := fmt.Fprint(s.Out, page.Build(roff.NewDocument()))
	return err
}
