package keeping

import (
	"context"
	"fmt"
	"io"
	"os"

	"golang.org/x/term"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
)

// LastCopiesCommand returns the command that lets an RSE keep last copies.
func LastCopiesCommand(rse string) string {
	return fmt.Sprintf("dapple rse attribute %s %s=true", rse, client.AttributeKeepLastCopies)
}

// Hint prints how to let an RSE keep last copies, if it could do so and nobody has decided on that. It prints nothing if a
// request fails, because a hint must not fail a command.
func Hint(ctx context.Context, w io.Writer, api *client.Client, rse *client.RSEDetails, attributes map[string]any) {
	deletions := rseattr.Deletions{Volatile: rse.Volatile, Allowed: rse.Deletable}
	for _, p := range rse.Protocols {
		deletions.ByProtocol = append(deletions.ByProtocol, p.WAN.Delete > 0 || p.LAN.Delete > 0)
	}
	if !rseattr.RisksLastCopies(attributes, deletions) {
		return
	}
	if err := api.RequireFeatureLevel(ctx, rseattr.KeepingLevel, ""); err != nil {
		return
	}

	fmt.Fprintf(w, "hint: without --keep-last-copies, movers may destroy the last copy of a deleted file at %s; to prevent that: %s\n",
		rse.RSE.RSE, LastCopiesCommand(rse.RSE.RSE))
}

// HintInTerminal is Hint for commands that scripts repeat. It prints nothing unless w is a terminal.
func HintInTerminal(ctx context.Context, w io.Writer, api *client.Client, rse *client.RSEDetails, attributes map[string]any) {
	if file, isFile := w.(*os.File); isFile && term.IsTerminal(int(file.Fd())) {
		Hint(ctx, w, api, rse, attributes)
	}
}
