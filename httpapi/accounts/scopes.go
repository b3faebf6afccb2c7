package accounts

import (
	"net/http"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func scopeRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/accounts/:account/path_scopes/:scope", addPathScope),
		edge.Get("/accounts/:account/scopes", listAccountScopes),
		edge.Post("/accounts/:account/scopes/:scope", addScope),
		edge.Get("/scopes", listScopes),
		edge.Get("/scopes/owner", listScopeOwners),
		edge.Get("/scopes/:account/scopes", listAccountScopes),
		edge.Post("/scopes/:account/:scope", addScope),
		edge.Put("/scopes/:account/:scope", setScopeOwner),
	}
}

func listScopes(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		names := []string{}
		for scope, err := range account.AllScopes(v) {
			if err != nil {
				return nil, err
			}
			names = append(names, scope.Name)
		}
		return names, nil
	})
}

func listScopeOwners(req *edge.Request) {
	type item struct {
		Scope     string `json:"scope"`
		Account   string `json:"account"`
		PathNames bool   `json:"path_names,omitempty"`
	}
	req.ReadJSON(func(v state.View) (any, error) {
		items := []item{}
		for scope, err := range account.AllScopes(v) {
			if err != nil {
				return nil, err
			}
			items = append(items, item{scope.Name, scope.Account, scope.PathNames})
		}
		return items, nil
	})
}

func listAccountScopes(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		names, err := account.Scopes(v, req.Param("account"))
		if err == nil && len(names) == 0 {
			err = command.Errorf(command.CodeScopeNotFound, "no scopes found for account ID '%s'", req.Param("account"))
		}
		return names, err
	})
}

func addScope(req *edge.Request) { proposeScope(req, false) }

// addPathScope adds a scope whose DID names are file paths.
func addPathScope(req *edge.Request) { proposeScope(req, true) }

func proposeScope(req *edge.Request, pathNames bool) {
	add := &command.AddScope{Name: req.Param("scope"), Account: req.Param("account"), PathNames: pathNames}
	if err := names.Validate("scope", add.Name); err != nil {
		req.Fail(err)
		return
	}
	req.ProposeCreated(command.TypeAddScope, add)
}

// setScopeOwner makes the account in the URL path the owner of a scope.
func setScopeOwner(req *edge.Request) {
	give := &command.SetScopeOwner{Name: req.Param("scope"), Account: req.Param("account")}
	if _, ok := req.Propose(command.TypeSetScopeOwner, give); ok {
		req.WriteText(http.StatusCreated, "")
	}
}
