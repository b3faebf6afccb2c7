package cataloguecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/shell"
)

// checkPermissions returns an error with the needed settings if a policy or a setting withholds one of an
// application's rights.
func (a *application) checkPermissions(ctx context.Context) error {
	const listed = " and listed:" + attributeApplications
	var settings string
	for _, need := range []struct {
		actions, conditions string
		objects             []string
	}{
		{"add_replicas update_replicas_states delete_replicas declare_bad_file_replicas", "owner" + listed, []string{a.rses[0], a.scope}},
		{"del_rule update_rule move_rule reduce_rule", "self" + listed, []string{a.name, a.rses[0]}},
		{"add_rule", "self", []string{a.name}},
		{"add_did add_dids attach_dids attach_dids_to_dids detach_dids set_metadata set_status", "owner and scope:" + a.scope, []string{a.scope}},
	} {
		for action := range strings.FieldsSeq(need.actions) {
			p, err := a.api.May(ctx, "root", action, need.objects...) // the application's account may not exist yet
			if err != nil {
				return err
			}
			if !isGrantedBy(p.Permission, need.conditions) {
				settings += "\n  " + shell.Command("dapple cluster setting %s", "permission/"+action+"="+p.Permission+" or "+need.conditions)
			}
		}
	}
	if settings == "" {
		return nil
	}
	return fmt.Errorf("nothing was changed, because a policy or a setting overrides the rights of applications; "+
		"run these commands as root, and then repeat this one:%s", settings)
}

// isGrantedBy reports whether a permission has an alternative that asks for no more than the given conditions, which
// are joined by "and".
func isGrantedBy(permission, conditions string) bool {
	met := append(strings.Fields(conditions), "and", "anyone")
	alternatives := strings.Split(strings.Join(strings.Fields(permission), " "), " or ")
	return slices.ContainsFunc(alternatives, func(alternative string) bool {
		return !slices.ContainsFunc(strings.Fields(alternative), func(word string) bool { return !slices.Contains(met, word) })
	})
}
