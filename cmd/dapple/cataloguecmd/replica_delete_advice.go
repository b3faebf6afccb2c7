package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// adviseDetaching rewrites the refusal to delete a locked replica, if the lock is that of a collection's rule. The node
// advises ending the rule, which would release all files of the collection. It returns refusal in any case.
func (d *replicaDeleteCmd) adviseDetaching(ctx context.Context, api *client.Client, refusal error) error {
	locked, ok := errors.AsType[*client.Error](refusal)
	if !ok || locked.Class != "ReplicaIsLocked" {
		return refusal
	}
	query := client.ReplicaQuery{AllStates: true, IgnoreAvailability: true, Parents: true}
	for _, name := range d.DIDs {
		query.DIDs = append(query.DIDs, client.DIDName(name))
	}
	for f, err := range locations.ListWithKeepers(ctx, api, query) {
		if err != nil {
			break
		}
		if rule := findCollectionRule(ctx, api, &f, d.RSE); rule != nil {
			file, collection := f.Scope+":"+f.Name, rule.Scope+":"+rule.Name
			dataset := "DATASET"
			if slices.Contains(f.Parents, collection) {
				dataset = collection
			}
			locked.Message = fmt.Sprintf("Replica %s on RSE %s is locked by rule %s of %s. Ending that rule releases all its files. "+
				"To remove only this file, run %s, and then repeat the command. "+
				"The rule then keeps no copy of the file at any RSE, so first add a rule for the copies that are to stay",
				file, d.RSE, rule.ID, collection, shell.Command("dapple did detach %s %s", dataset, file))
			break
		}
	}
	return refusal
}

// findCollectionRule returns a rule of a dataset or container that locks a file's replica at an RSE, or nil.
func findCollectionRule(ctx context.Context, api *client.Client, f *client.Replicas, rse string) *client.Rule {
	for _, keeper := range f.Keepers.Rules {
		if keeper.ID == "" || !slices.Contains(keeper.RSEs, rse) {
			continue
		}
		if rule, err := api.GetRule(ctx, keeper.ID); err == nil && (rule.Scope != f.Scope || rule.Name != f.Name) {
			return &rule
		}
	}
	return nil
}
