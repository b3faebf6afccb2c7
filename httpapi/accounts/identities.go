package accounts

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/auth"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// identityHandlers serves the routes that grant accounts to identities. who hashes passwords and verifies certificates.
type identityHandlers struct{ who *auth.Service }

func (i *identityHandlers) routes() []edge.Route {
	return []edge.Route{
		edge.Get("/accounts/:account/identities", listIdentities),
		edge.Post("/accounts/:account/identities", i.addIdentity),
		edge.Delete("/accounts/:account/identities", deleteIdentity),
		edge.Get("/identities/accounts", listAccountsByIdentity),
		edge.Get("/identities/:identity/:type/accounts", listIdentityAccounts),
		edge.Put("/identities/:account/userpass", i.addUserpass),
		edge.Put("/identities/:account/x509", i.addCertificate),
	}
}

func listIdentities(req *edge.Request) {
	type item struct {
		Type     string `json:"type"`
		Identity string `json:"identity"`
		Email    string `json:"email"`
		Default  *bool  `json:"default,omitempty"`
	}
	accountName, long := req.Param("account"), req.Query("long") == "true"
	req.ReadLines(func(v state.View, line func(any) error) error {
		if err := requireListed(req, v, accountName); err != nil {
			return err
		}
		identities, err := account.Identities(v, accountName)
		if err != nil {
			return err
		}
		for _, i := range identities {
			one := item{Type: i.Type.String(), Identity: i.Name, Email: i.Email}
			if long {
				grants, err := account.Grants(v, i.Type, i.Name)
				if err != nil {
					return err
				}
				one.Default = new(slices.ContainsFunc(grants, func(g *account.Grant) bool { return g.Default && g.Account == accountName }))
			}
			if err := line(one); err != nil {
				return err
			}
		}
		return nil
	})
}

func (i *identityHandlers) addIdentity(req *edge.Request) {
	body := req.BodyFields()
	add := &command.AddIdentity{
		Account: req.Param("account"), Identity: body.RequiredString("identity"), Type: body.RequiredString("authtype"),
		Email: body.RequiredString("email"), Default: body.FlexibleBool("default", false),
	}
	secret := body.OptionalString("password")
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	i.proposeIdentity(req, add, secret)
}

// addUserpass adds the user name and password in the request's headers as an identity.
func (i *identityHandlers) addUserpass(req *edge.Request) {
	add := &command.AddIdentity{
		Account: req.Param("account"), Type: account.IdentityUserpass.String(),
		Identity: req.GetHeader("X-Rucio-Username"), Email: req.GetHeader("X-Rucio-Email"),
	}
	secret := req.GetHeader("X-Rucio-Password")
	if add.Identity == "" || add.Email == "" || secret == "" {
		req.Fail(command.Errorf(command.CodeInvalidValue, "Username, Email and Password must be set."))
		return
	}
	i.proposeIdentity(req, add, secret)
}

// addCertificate adds the subject of the client's certificate as an identity.
func (i *identityHandlers) addCertificate(req *edge.Request) {
	name, err := i.who.CertificateName(req)
	if err != nil {
		req.Fail(err)
		return
	}
	email := req.GetHeader("X-Rucio-Email")
	if email == "" {
		req.Fail(command.Errorf(command.CodeInvalidValue, "X-Rucio-Email must be set."))
		return
	}
	add := &command.AddIdentity{Account: req.Param("account"), Type: account.IdentityX509.String(), Identity: name, Email: email, Proved: true}
	i.proposeIdentity(req, add, "")
}

// proposeIdentity proposes a new identity with the hash of its password. The password itself never enters the log.
func (i *identityHandlers) proposeIdentity(req *edge.Request, add *command.AddIdentity, secret string) {
	if err := i.checkIdentity(req, add, secret); err != nil {
		req.Fail(err)
		return
	}
	req.ProposeCreated(command.TypeAddIdentity, add)
}

// checkIdentity checks the syntax of an identity and hashes its password.
func (i *identityHandlers) checkIdentity(req *edge.Request, add *command.AddIdentity, secret string) error {
	kind, err := parseIdentityType(add.Type)
	if err != nil {
		return err
	}
	if err := account.ValidateIdentity(add.Identity); err != nil {
		return err
	}
	if err := names.ValidateText("email", add.Email); err != nil {
		return err
	}
	if kind == account.IdentityUserpass && secret != "" {
		add.PasswordHash, err = i.who.HashGranted(req, add.Account, add.Identity, secret)
	}
	return err
}

func deleteIdentity(req *edge.Request) {
	body := req.BodyFields()
	drop := &command.DeleteIdentity{
		Account: req.Param("account"), Identity: body.RequiredString("identity"), Type: body.RequiredString("authtype"),
	}
	_, err := parseIdentityType(drop.Type)
	body.Check(err)
	req.ProposeEmpty(command.TypeDeleteIdentity, drop)
}

func listAccountsByIdentity(req *edge.Request) {
	for _, key := range [...]string{"identity_key", "type"} {
		if req.Query(key) == "" {
			req.Fail(command.Errorf(command.CodeInvalidValue, "%s parameter is required.", key))
			return
		}
	}
	writeIdentityAccounts(req, req.Query("identity_key"), req.Query("type"))
}

func listIdentityAccounts(req *edge.Request) {
	writeIdentityAccounts(req, req.Param("identity"), req.Param("type"))
}

func writeIdentityAccounts(req *edge.Request, identity, kind string) {
	req.ReadJSON(func(v state.View) (any, error) {
		t, err := parseIdentityType(kind)
		if err != nil {
			return nil, err
		}
		grants, err := account.Grants(v, t, identity)
		accounts := make([]string, 0, len(grants))
		for _, g := range grants {
			accounts = append(accounts, g.Account)
		}
		return accounts, err
	})
}

// parseIdentityType parses the name of an identity type. The error lists the valid types.
func parseIdentityType(text string) (account.IdentityType, error) {
	kind, err := account.ParseIdentityType(text)
	return kind, rucio.WithList(err, account.IdentityTypes())
}
