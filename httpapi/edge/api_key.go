package edge

import "github.com/dapple-catalogue/dapple/command"

// AdmitAPIKey refuses an API key, and a token made from one, a route that is not listed for it. It runs before every
// handler.
func (req *Request) AdmitAPIKey() error {
	switch {
	case req.Principal.APIKey == "", req.Route.ForAnyKey:
		return nil
	case req.Route.ForWritingKey:
		return req.RefuseReadOnly()
	}
	return req.refuseAdministration()
}

// admitCommandOfKey refuses an API key a command, whichever route proposes it.
func (req *Request) admitCommandOfKey(t command.Type) error {
	switch {
	case req.Principal == nil || req.Principal.APIKey == "":
		return nil
	case t == command.TypeRevokeToken, t == command.TypeDeleteAPIKey:
		return nil // keys reach these only through POST /auth/revoke, which needs the token or key itself
	case t.Administrative():
		return req.refuseAdministration()
	}
	return req.RefuseReadOnly()
}

// RefuseReadOnly returns CodeAccessDenied if the request has a read-only API key.
func (req *Request) RefuseReadOnly() error {
	if !req.Principal.ReadOnly {
		return nil
	}
	return command.Errorf(command.CodeAccessDenied, "The API key %s is read-only. ", req.Principal.APIKey)
}

func (req *Request) refuseAdministration() error {
	req.Audit("UseAPIKey", "AccessDenied", 0, nil)
	return command.Errorf(command.CodeAccessDenied, "An API key can not administer, so %s %s needs another login. ", req.Route.Method, req.Route.Path)
}
