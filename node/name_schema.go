package node

import (
	"context"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// compareNameSchema warns once the node has caught up if it was started with another schema of
// names than the cluster has. It ends then, or with ctx.
func (n *Node) compareNameSchema(ctx context.Context, want string) {
	if want == "" || !n.awaitReady(ctx) {
		return
	}
	have, err := readState(n, nameSchema)
	switch {
	case ctx.Err() != nil:
	case err != nil:
		n.logger.Warn("the schema of names could not be read", "error", err)
	case have != want:
		n.logger.Warn("--name-schema does not count, since the cluster exists and has another: "+
			"drop the flag, or let root change the setting with PUT /cluster/settings/name-schema", "cluster", have, "flag", want)
	}
}

// nameSchema returns the name of the schema of names in a state.
func nameSchema(v kv.View) (string, error) {
	schema, err := names.SchemaOf(v)
	if err != nil {
		return "", err
	}
	return schema.Name(), nil
}
