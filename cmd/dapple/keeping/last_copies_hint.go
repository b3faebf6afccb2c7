package keeping

import (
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

// Hint prints how to let an RSE keep last copies, if it could do so and nobody has decided on that.
func Hint(w io.Writer, rse *client.RSEDetails, attributes map[string]any) {
	deletions := rseattr.Deletions{Volatile: rse.Volatile, Allowed: rse.Deletable}
	for _, p := range rse.Protocols {
		deletions.ByProtocol = append(deletions.ByProtocol, p.WAN.Delete > 0 || p.LAN.Delete > 0)
	}
	if !rseattr.RisksLastCopies(attributes, deletions) {
		return
	}

	fmt.Fprintf(w, "hint: without --keep-last-copies, movers may destroy the last copy of a deleted file at %s; to prevent that: %s\n",
		rse.RSE.RSE, LastCopiesCommand(rse.RSE.RSE))
}

// HintInTerminal is Hint for commands that scripts repeat. It prints nothing unless w is a terminal.
func HintInTerminal(w io.Writer, rse *client.RSEDetails, attributes map[string]any) {
	if file, isFile := w.(*os.File); isFile && term.IsTerminal(int(file.Fd())) {
		Hint(w, rse, attributes)
	}
}
