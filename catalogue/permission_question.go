package catalogue

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// MayDo reports whether an account may apply an action, and why. objects names the targets of the action:
// an account, an RSE, and a scope or SCOPE:NAME, in this order, omitting those that the action does not
// take. To delete replicas or declare them bad, the file is optional: without it, the question is about all files.
// A change of state is to AVAILABLE, unless another state follows the file.
func MayDo(v kv.View, who, action string, objects []string) (account.Decision, error) {
	found, about, err := account.FindAction(action)
	if err != nil {
		return account.Decision{}, err
	}
	var wanted []string
	for _, kind := range [...]struct {
		about account.About
		name  string
	}{
		{account.AboutAccount, "ACCOUNT"}, {account.AboutRSE, "RSE"}, {account.AboutScope | account.AboutNew, "SCOPE"}, {account.AboutStates, "SCOPE:NAME"},
	} {
		if about&kind.about != 0 {
			wanted = append(wanted, kind.name)
		}
	}
	if found.ChecksOwnerPerFile() && len(objects) > 1 {
		wanted = append(wanted, "SCOPE:NAME")
	}
	if about&account.AboutStates != 0 && len(objects) > len(wanted) {
		wanted = append(wanted, "STATE")
	}
	if len(objects) != len(wanted) {
		return account.Decision{}, command.Errorf(command.CodeInvalidObject, "%s is about %s: name as many objects, not %d",
			action, strings.Join(append(wanted, "nothing")[:max(len(wanted), 1)], " "), len(objects))
	}
	if about == account.AboutScope {
		objects[0], _, _ = strings.Cut(objects[0], ":")
	}
	object, err := objectOf(v, about, objects)
	if err != nil {
		return account.Decision{}, err
	}
	return account.Explain(v, who, found, object, objects...)
}

// objectOf converts the names in a permission query (account, RSE, scope or DID) to the value that the permission
// check evaluates. That is the RSE or, for an action on files, a made-up
// request of that kind at the RSE. It returns nil if the action concerns no RSE.
func objectOf(v kv.View, about account.About, objects []string) (account.Object, error) {
	if about&account.AboutRSE == 0 {
		return nil, nil
	}
	if about&account.AboutAccount != 0 {
		objects = objects[1:]
	}
	element, err := rse.GetShared(v, objects[0])
	if err != nil {
		return nil, err
	}
	switch {
	case about&account.AboutNew != 0:
		return newReplicas{replicasAt(element, []*command.NewFile{{Scope: objects[1]}})}, nil
	case about&account.AboutStates != 0:
		scope, name, _ := strings.Cut(objects[1], ":")
		state, known := command.StateAvailable, true
		if len(objects) > 2 {
			state, known = command.ParseReplicaState(objects[2])
		}
		if !known {
			return nil, command.Errorf(command.CodeInvalidObject, "'%.64s' is not a state of replicas, such as UNAVAILABLE", objects[2])
		}
		return newStates{replicasAt(element, []*command.ReplicaChange{{Scope: scope, Name: name, State: uint32(state)}})}, nil
	case len(objects) > 1:
		scope, name, _ := strings.Cut(objects[1], ":")
		return replicasAt(element, []*command.ReplicaName{{Scope: scope, Name: name}}), nil
	default:
		return element, nil
	}
}
