package node

import (
	"context"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// compareNameSchema waits until the node has caught up, and then logs a warning if the cluster's name schema (its
// rules for valid names) differs from want, the value of --name-schema.
func (n *Node) compareNameSchema(ctx context.Context, want string) {
	if want == "" || !n.awaitCatchUp(ctx) {
		return
	}
	have, err := n.readState(nameSchema)
	switch {
	case ctx.Err() != nil:
	case err != nil:
		n.logger.Warn("the schema of names could not be read", "error", err)
	case have != want:
		n.logger.Warn("--name-schema does not count, since the cluster exists and has another: "+
			"drop the flag, or let root change the setting with PUT /cluster/settings/name-schema", "cluster", have, "flag", want)
	}
}

// nameSchema returns the name of the cluster's name schema.
func nameSchema(v kv.View) (string, error) {
	schema, err := names.SchemaOf(v)
	if err != nil {
		return "", err
	}
	return schema.Name(), nil
}
