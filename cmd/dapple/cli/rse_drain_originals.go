package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/cmd/dapple/locations"
)

// An application's original outlives its rules, and its other copies do not. So a drained RSE is needed until a moved
// rule has made a copy at another RSE of the application the original.

// applicationsAt returns the accounts that are applications at an RSE.
func (d *drain) applicationsAt(ctx context.Context, rse string) ([]string, error) {
	attributes, err := d.api.RSEAttributes(ctx, rse)
	list, _ := attributes[attributeApplications].(string)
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
		prepare = fmt.Sprintf("  dapple account add-application %s %s --quota SIZE\n", left.application, target)
	}
	// The expression differs from the plain name, which an earlier successor of the application's rules may have.
	return fmt.Errorf("no rule needs %[1]s, but it has %[2]d originals of applications, such as %[3]s. Only a moved rule makes another copy the original. "+
		"Run these commands, for each file or for a dataset of them, and then this command again:\n%[4]s"+
		"  dapple rse update %[1]s --write\n  RULE=$(dapple rule add %[3]s 1 %[1]s --owner %[5]s)\n  dapple rse update %[1]s --no-write\n  dapple rule move $RULE '%[6]s\\%[1]s'",
		d.RSE, left.originals, locations.Quote(left.original), prepare, left.application, target)
}
