package rules

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// ReadForDID returns the commands that add the rules listed in the request body of a new DID. It allows at most limit rules.
func ReadForDID(body *rucio.Fields, scope, name string, limit int) ([]*command.AddRules, error) {
	if !body.Has("rules") {
		return nil, nil
	}
	items, err := rucio.DecodeItems[rucio.Object](body.Raw("rules"), "rules", limit)
	if err != nil {
		return nil, err
	}
	all := make([]*command.AddRules, len(items))
	for i, item := range items {
		if err := item.Require("account", "copies", "rse_expression"); err != nil {
			return nil, err
		}
		if text := string(item["grouping"]); text != `"ALL"` && text != `"NONE"` {
			delete(item, "grouping") // use the default, DATASET, as Rucio does here for any value but ALL and NONE
		}
		options, err := newOptions(body.Open(item))
		if err != nil {
			return nil, err
		}
		// As in Rucio, a rule that is created with its DID gets the transfer activity "default" if it names none.
		// Rules from POST /rules have a different default.
		options.Activity = cmp.Or(options.Activity, activityWithDID)
		all[i] = &command.AddRules{Dids: []*command.DIDName{{Scope: scope, Name: name}}, Options: options, Ids: newIDs(1)}
	}
	return all, nil
}
