package accounts

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func accountAttributeRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/accounts/:account/attr", listAccountAttributes),
		edge.Get("/accounts/:account/attr/:key", getAccountAttribute),
		edge.Post("/accounts/:account/attr/:key", addAccountAttribute),
		edge.Delete("/accounts/:account/attr/:key", deleteAccountAttribute),
	}
}

type accountAttributeResponse struct {
	Key   string `json:"key"`
	Value any    `json:"value"`
}

func accountAttributes(req *edge.Request, v state.View) ([]accountAttributeResponse, error) {
	accountName := req.Param("account")
	if err := requireListed(req, v, accountName); err != nil {
		return nil, err
	}
	attributes, err := account.Attributes(v, accountName)
	answer := make([]accountAttributeResponse, 0, len(attributes))
	for _, a := range attributes {
		answer = append(answer, accountAttributeResponse{a.Key, rucio.AttributeValue(a.Value)})
	}
	return answer, err
}

func listAccountAttributes(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) { return accountAttributes(req, v) })
}

func getAccountAttribute(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		attributes, err := accountAttributes(req, v)
		if err != nil {
			return nil, err
		}
		for _, a := range attributes {
			if a.Key == req.Param("key") {
				return a, nil
			}
		}
		return nil, command.Errorf(command.CodeAccountAttributeNotFound, "Attribute (%s) does not exist for the account %s!",
			req.Param("key"), req.Param("account"))
	})
}

func addAccountAttribute(req *edge.Request) {
	body := req.BodyFields()
	set := &command.SetAccountAttribute{Account: req.Param("account"), Key: req.Param("key"), Value: body.RequiredString("value")}
	if key, _ := body.Object.OptionalString("key"); key == set.Key {
		body.Use("key") // Rucio's client repeats the key of the path
	}
	req.ProposeCreated(command.TypeSetAccountAttribute, set)
}

func deleteAccountAttribute(req *edge.Request) {
	unset := &command.DeleteAccountAttribute{Account: req.Param("account"), Key: req.Param("key")}
	req.ProposeEmpty(command.TypeDeleteAccountAttribute, unset)
}
