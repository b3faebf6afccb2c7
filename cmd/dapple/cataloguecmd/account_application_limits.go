package cataloguecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

const (
	// maxApplications and maxAttributes are the server's limits for one RSE.
	maxApplications, maxAttributes = 200, 256
	// maxAttributeBytes limits the value of an attribute. The list of applications is exempt.
	maxAttributeBytes = 255
)

// checkLimits returns an error if an RSE would refuse the attributes of the application.
func (a *application) checkLimits(ctx context.Context, rse string) error {
	attributes, err := a.api.RSEAttributes(ctx, rse)
	if err != nil {
		return err
	}
	listed := listedAccounts(attributes, attributeApplications)
	if !slices.Contains(listed, a.name) {
		listed = append(listed, a.name)
	}
	folder := a.folders[rse]
	delete(attributes, rse) // this one is not stored
	attributes[attributeApplications] = strings.Join(listed, ",")
	if folder != "" {
		attributes[rseattr.ApplicationFolder+a.name] = folder
	}
	switch {
	case len(folder) > maxAttributeBytes:
		return cli.UsageError("--folder must have fewer than %d bytes", maxAttributeBytes)
	case len(listed) > maxApplications:
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("%s can have at most %d applications: remove one, or choose another RSE", rse, maxApplications))
	case len(attributes) > maxAttributes:
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("%s can have at most %d attributes, and each folder needs one: remove some, or choose another RSE", rse, maxAttributes))
	}
	return nil
}
