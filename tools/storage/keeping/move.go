package keeping

import (
	"context"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// MoveWarning returns a warning if files move to an expression with an RSE that protects last copies less than one
// that they leave. A copy there permits no purge, so the move frees no space. Otherwise it returns "".
func MoveWarning(ctx context.Context, api *client.Client, from []string, expression string) (string, error) {
	var targets []string
	for target, err := range api.ListRSEs(ctx, expression) {
		if err != nil {
			return "", err
		}
		targets = append(targets, target.RSE)
	}

	left, needed := "", Unprotected
	for _, rse := range from {
		protection, err := ProtectionAt(ctx, api, rse)
		if err != nil {
			return "", err
		}
		if protection > needed && !slices.Contains(targets, rse) {
			left, needed = rse, protection
		}
	}
	if needed == Unprotected {
		return "", nil
	}

	for _, target := range targets {
		offered, err := ProtectionAsOther(ctx, api, target)
		if err != nil {
			return "", err
		}
		if offered >= needed {
			continue
		}

		lack := "does not keep last copies"
		if offered == UntilDeleted {
			lack = "lacks the attribute " + client.AttributeKeepLastCopies + "=true"
		}
		return fmt.Sprintf("%s %s, so the old copies will stay in the trash of %s, "+
			"unless a catalogued folder or another RSE with the protection of %[3]s has them", target, lack, left), nil
	}
	return "", nil
}
