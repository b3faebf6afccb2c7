package migration

import (
	"context"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// warnOfOriginals adds a hint for each RSE with applications, in a copy between two Dapple clusters. The account of
// the migration registers the replicas at the target, so they are no originals of an application there.
func (r *run) warnOfOriginals(ctx context.Context) error {
	if r.origin.rucio || r.system.rucio {
		return nil
	}
	for _, rse := range r.owners.rses {
		attributes, err := r.source.RSEAttributes(ctx, rse)
		if err != nil {
			return err
		}
		list, _ := attributes[rseattr.ApplicationAccounts].(string)
		for application := range strings.FieldsFuncSeq(list, func(c rune) bool { return c == ',' }) {
			r.report.Hints = append(r.report.Hints, fmt.Sprintf("the originals of the application %s at %s lose their protection: at the target, movers may delete them "+
				"once their rules end. To protect them, attach them to a dataset that you keep, and after the last run add a rule without a lifetime: %s",
				application, rse, shell.Command("dapple rule add SCOPE:DATASET 1 %s --owner %s", rse, application)))
		}
	}
	return nil
}
