package draincmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// An application's original outlives its rules, and its other copies do not. So a drained RSE is needed until a moved
// rule has made a copy at another RSE of the application the original.

// applicationsAt returns the accounts that are applications at an RSE.
func (d *drain) applicationsAt(ctx context.Context, rse string) ([]string, error) {
	attributes, err := d.api.RSEAttributes(ctx, rse)
	list, _ := attributes[rseattr.ApplicationAccounts].(string)
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' }), err
}

// explainOriginals returns the error for an RSE that still has originals, with the commands that move one of them.
func (d *drain) explainOriginals(ctx context.Context, left *leftovers) error {
	target, prepare := "", ""
	for _, rse := range slices.Sorted(maps.Keys(d.writable)) {
		if rse == d.RSE || !d.writable[rse] || target != "" {
			continue
		}
		applications, err := d.applicationsAt(ctx, rse)
		if err != nil {
			return err
		}
		if slices.Contains(applications, left.application) {
			target = rse
		}
	}
	if target == "" {
		target = "NEW_RSE"
		prepare = "  " + shell.Command("dapple account add-application %s %s --quota SIZE", left.application, target) + "\n"
	}

	commands := []string{
		shell.Command("dapple rse update %s --write", d.RSE),
		shell.Command("RULE=$(dapple rule add %s 1 %s --owner %s)", left.original, d.RSE, left.application),
		shell.Command("dapple rse update %s --no-write", d.RSE),
		// The expression differs from the plain name, which an earlier successor of the application's rules may have.
		shell.Command("dapple rule move $RULE %s", target+`\`+d.RSE),
	}

	return fmt.Errorf("no rule needs %s, but it has %d originals of applications, such as %s. Only a moved rule makes another copy the original. "+
		"Run these commands, for each file or for a dataset of them, and then this command again:\n%s  %s",
		d.RSE, left.originals, shell.Quote(left.original), prepare, strings.Join(commands, "\n  "))
}
