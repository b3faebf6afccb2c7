package rse

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// AuthorizeMover returns CodeAccessDenied unless the issuer may act as the mover at each named RSE
// (account.MayMove). It ignores names that no RSE has. If no name is left, the issuer must be the mover of some
// RSE. The parameter what describes the action, for the message "Account X can not ...".
func AuthorizeMover(v kv.View, issuer, what string, names ...string) error {
	if everywhere, err := isMoverEverywhere(v, issuer, what); err != nil || everywhere {
		return err
	}
	allowed := map[string]bool{}
	for _, name := range names {
		if allowed[name] {
			continue
		}
		element, err := GetShared(v, name)
		if command.CodeOf(err) == command.CodeRSENotFound {
			continue
		}
		if err != nil {
			return err
		}
		if allowed[name], err = account.MayMove(v, issuer, element); err != nil {
			return err
		}
		if !allowed[name] {
			return account.Authorize(v, issuer, account.ActionOperate, what+notMoverAt(element.Name))
		}
	}
	if len(allowed) > 0 {
		return nil
	}
	_, _, err := OfMover(v, issuer, what, "")
	return err
}

// OfMover returns the RSEs of an expression at which the issuer may act as the mover. An empty expression selects all RSEs.
// limited reports whether the issuer lacks the permission for some selected RSE. If it has the permission for none,
// the error is CodeAccessDenied. The caller must not modify the list.
func OfMover(v kv.View, issuer, what, expression string) (own []*RSE, limited bool, err error) {
	everywhere, err := isMoverEverywhere(v, issuer, what)
	if err != nil {
		return nil, false, err
	}
	selected, err := ResolveExpression(v, cmp.Or(expression, "*"))
	if everywhere || err != nil && command.CodeOf(err) != command.CodeInvalidRSEExpression {
		return selected, false, err
	}
	if err != nil && expression != "" { // report an invalid expression only to an account that is the mover of some RSE
		return nil, false, cmp.Or(AuthorizeMover(v, issuer, what), err)
	}
	for _, element := range selected {
		may, err := account.MayMove(v, issuer, element)
		if err != nil {
			return nil, false, err
		}
		if may {
			own = append(own, element)
		}
	}
	if len(own) == 0 {
		if expression != "" {
			what += notMoverAt(expression)
		}
		return nil, false, account.Authorize(v, issuer, account.ActionOperate, what)
	}
	return own, len(own) < len(selected), nil
}

// notMoverAt returns the end of an error message, which says that the account is not a mover of the RSE
// named by place.
func notMoverAt(place string) string {
	return fmt.Sprintf(" at %.255s: the attribute %s of the RSE does not name it", place, account.AttributeMoverAccounts)
}

// isMoverEverywhere reports whether the issuer may act as the mover at every RSE, as an account that may operate
// the cluster does. Per-RSE mover permissions exist only since feature level 10, so below that level any other
// account gets an access-denied error.
func isMoverEverywhere(v kv.View, issuer, what string) (bool, error) {
	if everywhere, err := account.MayMove(v, issuer, nil); err != nil || everywhere {
		return everywhere, err
	}
	if perRSE, err := kv.Reached(v, kv.Level10); err != nil || perRSE {
		return false, err
	}
	return false, account.Authorize(v, issuer, account.ActionOperate, what)
}

// AuthorizeLost returns CodeAccessDenied unless the issuer may declare replicas bad by their DIDs. Since feature
// level 10, a site's mover may do so too if all the replicas are at the same RSE and it is a mover there. It needs
// this to report the lost files that its storage check finds.
func AuthorizeLost(v kv.View, issuer string, c *command.DeclareBad) error {
	refused := account.Authorize(v, issuer, account.ActionDeclareBadOrSuspicious)
	if command.CodeOf(refused) != command.CodeAccessDenied || len(c.Pfns) > 0 || len(c.Replicas) == 0 {
		return refused
	}
	if perRSE, err := kv.Reached(v, kv.Level10); err != nil || !perRSE {
		return cmp.Or(err, refused)
	}
	name := c.Replicas[0].Rse
	if slices.ContainsFunc(c.Replicas, func(r *command.ReplicaAt) bool { return r.Rse != name || r.RseId != "" }) {
		return refused
	}
	element, found, err := findRSE(v, name)
	if err != nil || !found {
		return cmp.Or(err, refused)
	}
	if may, err := account.May(v, issuer, account.ActionMove, element, name); err != nil || !may {
		return cmp.Or(err, refused)
	}
	return nil
}
