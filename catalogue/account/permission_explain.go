package account

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Decision says whether an account may perform an action, and why.
type Decision struct {
	Allowed bool
	// Because names the conditions that allow the action, or the reason for the refusal.
	Because string
	// Permission is the text of the permission that applies, and Source the setting or policy that it comes from.
	Permission, Source string
}

// FindAction looks up an action that needs a permission, by the name that the permission settings use for it. It
// also returns the kinds of object that it applies to.
func FindAction(name string) (Action, About, error) {
	action := actions[name]
	if action == nil {
		return nil, 0, command.Errorf(command.CodeInvalidValue, "there is no action '%.64s': choose from %s", name, joinKeys(actions))
	}
	return action, action.about, nil
}

// Explain decides whether an account may perform an action on an object, by the same checks as AuthorizeOn, and
// returns the decision with its reason.
func Explain(v kv.View, account string, action Action, object Object, objects ...string) (Decision, error) {
	a, err := Get(v, account)
	if err != nil {
		return Decision{}, err
	}
	allowedBy, err := findAllowing(&accessRequest{v: v, account: account, objects: objects, object: object}, action)
	if err != nil {
		return Decision{}, err
	}
	p, err := permissionFor(v, action)
	if err != nil {
		return Decision{}, err
	}
	decision := Decision{Permission: p.text, Source: p.source}
	switch {
	case account == Root:
		decision.Allowed, decision.Because = true, "root may do everything"
	case a.Status != StatusActive:
		decision.Because = "the account is " + a.Status.String()
	case allowedBy == nil && a.Type == TypeReader:
		decision.Because = "the account is a reader"
	case allowedBy == nil:
		decision.Because = "none of the conditions holds"
	default:
		decision.Allowed, decision.Because = true, allowedBy.text
	}
	return decision, nil
}
