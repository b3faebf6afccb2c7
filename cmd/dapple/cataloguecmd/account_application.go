package cataloguecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// attributeApplications is the attribute of an RSE that lists the accounts of its applications.
const attributeApplications = rseattr.ApplicationAccounts

type addApplicationCmd struct {
	cli.Result `embed:""`
	cli.Caller `embed:""`
	Service    serviceLogin `embed:""`
	Scope      string       `env:"-" help:"Scope for the application's files; by default the account's name. A new scope accepts any relative path as a name."`
	Quota      string       `env:"-" help:"Quota at each RSE, such as 20TB. By default, an existing quota stays, and a new one is unlimited." placeholder:"BYTES"`
	Folder     string       `env:"-" help:"Folder below the RSE's prefix for the application's own URLs. A non-deterministic RSE needs it. The application can claim any uncatalogued file there, and have it deleted." placeholder:"PATH"`
	Confined   bool         `env:"-" help:"Let the new account read only its own scopes, and those of dapple account grant. This cannot be changed later."`
	Name       string       `arg:"" name:"account" help:"Name of the account. Repeat the command to add RSEs."`
	RSEs       string       `arg:"" name:"rses" help:"RSE expression, such as STORE or site=NORTH. It is evaluated once, now."`
}

// application holds the changes that give an application its account.
type application struct {
	*serviceAccount
	api      *client.Client
	rses     []string
	scope    string
	hasScope bool
	// folders has the folders to assign, by RSE.
	folders map[string]string
	quota   int64
	// keepsQuota is set if existing quotas stay.
	keepsQuota bool
}

// scopeName matches what the most permissive naming schema accepts as a scope, and the empty text.
var scopeName = regexp.MustCompile(`^[\w.-]{0,25}$`)

// Run adds the application's account. If it has generated a password, it prints that password.
func (c *addApplicationCmd) Run(ctx context.Context, s *cli.Streams) (err error) {
	s = c.Text(s)
	if c.Quota == "none" {
		return cli.UsageError("an application needs a quota: give a size, or unlimited")
	}
	if strings.Contains(c.Folder, "://") || strings.ContainsAny(c.Folder, `%\`) || slices.Contains(strings.Split(c.Folder, "/"), "..") {
		return cli.UsageError("--folder must be a path below the RSE's prefix, such as apps/%s, without '..', '%%' or a backslash", c.Name)
	}
	if c.Folder != "" && containsFolder(c.Folder, "/") {
		return cli.UsageError("this --folder is the whole RSE, so %s could have anyone's file deleted: name a folder, such as apps/%[1]s. "+
			"If the storage is all its own, omit --folder after: %s",
			c.Name, shell.Command("dapple rse attribute RSE %s=/", rseattr.ApplicationFolder+c.Name))
	}
	if !scopeName.MatchString(c.Scope) {
		return cli.UsageError("--scope must have at most 25 letters, digits, '_', '-' and '.'")
	}
	a := &application{folders: map[string]string{}, keepsQuota: c.Quota == ""}
	if a.quota, _, err = parseQuota(cmp.Or(c.Quota, "unlimited")); err != nil {
		return err
	}
	if a.serviceAccount, err = c.Service.account(c.Name); err != nil {
		return err
	}
	a.mayBeConfined = true
	if c.Confined {
		a.kind = client.AccountConfined
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		a.api = api
		if err := c.plan(ctx, s, a); err != nil {
			return err
		}
		if err := a.add(ctx, api); err != nil {
			return err
		}
		err := a.grant(ctx, s)
		if err != nil {
			err = fmt.Errorf("the account %s exists, but lacks some rights; repeat the command with --existing: %w", a.name, err)
		}
		result, unprinted := a.result(s, a.rses, !c.JSON || err != nil)
		err = errors.Join(err, unprinted)
		result["scope"] = a.scope
		return c.Print(s.ConfirmSuccess(err, "%s may manage the files of the scope %s at %s", a.name, a.scope, strings.Join(a.rses, ", ")), result)
	})
}

// plan finds the changes, and refuses those that would not work. It changes nothing in the catalogue.
func (c *addApplicationCmd) plan(ctx context.Context, s *cli.Streams, a *application) (err error) {
	if a.rses, err = selectRSEs(ctx, a.api, c.RSEs); err != nil {
		return err
	}
	for _, rse := range a.rses {
		if err = a.planFolder(ctx, rse, c.Folder); err != nil {
			return err
		}
		if err = a.checkLimits(ctx, rse); err != nil {
			return err
		}
	}
	if c.Folder != "" && len(a.folders) == 0 {
		return cli.UsageError("--folder has no effect at %s, where paths follow from scope and name; own URLs need a non-deterministic RSE", c.RSEs)
	}
	if err = a.planScope(ctx, c.Scope); err != nil {
		return err
	}
	if err = a.checkPermissions(ctx); err != nil {
		return err
	}
	return a.planLogin(ctx, s)
}

// planFolder chooses the application's folder at an RSE, if clients can choose the paths there.
func (a *application) planFolder(ctx context.Context, rse, folder string) error {
	details, err := a.api.GetRSE(ctx, rse)
	if err != nil {
		return err
	}
	attributes, err := a.api.RSEAttributes(ctx, rse)
	if err != nil {
		return err
	}
	algorithm := attributes["lfn2pfn_algorithm"]
	if folder == "" {
		if (!details.Deterministic || algorithm == client.PathsByName) && attributes[rseattr.ApplicationFolder+a.name] == nil {
			return cli.UsageError("clients choose the paths at %s, so assign a folder that holds no one else's files, as with --folder %s", rse, a.name)
		}
		return nil
	}
	if scoped, err := a.hasScopedPaths(ctx, algorithm); err != nil || scoped && details.Deterministic {
		return err
	}
	for _, p := range details.Protocols {
		if path.IsAbs(folder) && !containsFolder(p.Prefix, "/") && containsFolder(p.Prefix, folder) {
			return cli.UsageError("--folder is relative to the prefix %s of %s: leave that part out", p.Prefix, rse)
		}
	}
	for _, other := range listedAccounts(attributes, attributeApplications) {
		theirs, _ := attributes[rseattr.ApplicationFolder+other].(string)
		if other != a.name && theirs != "" && (containsFolder(theirs, folder) || containsFolder(folder, theirs)) {
			return cli.WithCode(cli.ExitConflict, fmt.Errorf("the folder %s overlaps the folder %s of %s at %s: choose another", folder, theirs, other, rse))
		}
	}
	a.folders[rse] = path.Clean("/" + folder)
	return nil
}

// hasScopedPaths reports whether an RSE's attribute lfn2pfn_algorithm, which may be nil, selects a built-in algorithm
// whose paths begin with the scope.
func (a *application) hasScopedPaths(ctx context.Context, algorithm any) (bool, error) {
	if algorithm == nil || algorithm == "default" {
		var settings map[string]any
		if err := a.api.Call(ctx, http.MethodGet, []string{"cluster", "settings"}, nil, &settings); err != nil {
			return false, err
		}
		algorithm = settings["default-path-algorithm"]
	}
	return algorithm == nil || algorithm == "hash" || algorithm == client.PathsByScope, nil
}

func containsFolder(outer, inner string) bool {
	return strings.HasPrefix(path.Clean("/"+inner)+"/", strings.TrimSuffix(path.Clean("/"+outer), "/")+"/")
}

// planScope chooses the scope. A service account that has a scope for paths counts as an application, so that the
// command can be repeated.
func (a *application) planScope(ctx context.Context, wanted string) error {
	scopes, err := a.api.ScopeOwners(ctx)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(scopes, func(o client.OwnedScope) bool { return o.Account == a.name && o.PathNames }); i >= 0 {
		found, err := a.api.GetAccount(ctx, a.name)
		if err != nil {
			return err
		}
		a.existing = a.existing || found.Type == "SERVICE" && a.name != "root" || found.Type == client.AccountConfined
		a.scope = scopes[i].Scope
	}
	a.scope = cmp.Or(wanted, a.scope, a.name)
	i := slices.IndexFunc(scopes, func(o client.OwnedScope) bool { return o.Scope == a.scope })
	a.hasScope = i >= 0
	if a.hasScope && scopes[i].Account != a.name {
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("the scope %s belongs to %s: choose another with --scope", a.scope, scopes[i].Account))
	}
	return nil
}

// planLogin keeps a login that an earlier run with the same flags has added. It refuses the login of another account,
// with which the application could act as that account.
func (a *application) planLogin(ctx context.Context, s *cli.Streams) error {
	if a.existing && !a.wantsLogin {
		return nil
	}
	accounts, err := a.accountsOfLogin(ctx, a.api)
	if err != nil || len(accounts) == 0 {
		return err
	}
	if !slices.Contains(accounts, a.name) {
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("the login %s belongs to %s: choose another with --identity", a.login.Identity, accounts[0]))
	}
	a.wantsLogin = false
	fmt.Fprintf(s.Err, "the login %s exists and stays as it is; dapple account set-password changes a password\n", a.login.Identity)
	return nil
}

// grant adds the scope, and the rights at each RSE. The list of applications comes last, because the folder and the
// quota limit the rights that it gives.
func (a *application) grant(ctx context.Context, s *cli.Streams) error {
	if !a.hasScope {
		if err := a.api.AddPathScope(ctx, a.name, a.scope); err != nil {
			return fmt.Errorf("add the scope %s (--scope names another): %w", a.scope, err)
		}
	}
	var quotas map[string]any
	if err := a.api.Call(ctx, http.MethodGet, []string{"accounts", a.name, "limits", "local"}, nil, &quotas); err != nil {
		return err
	}
	for _, rse := range a.rses {
		if folder := a.folders[rse]; folder != "" {
			if err := a.api.SetRSEAttribute(ctx, rse, rseattr.ApplicationFolder+a.name, folder); err != nil {
				return err
			}
		}
		if _, has := quotas[rse]; !has || !a.keepsQuota {
			if err := a.api.SetAccountLimit(ctx, a.name, rse, a.quota); err != nil {
				return err
			}
			if a.keepsQuota {
				fmt.Fprintf(s.Err, "dapple: warning: the quota of %s at %s is unlimited; to limit it, repeat the command with --quota\n", a.name, rse)
			}
		}
		if err := a.addToList(ctx, a.api, rse, attributeApplications); err != nil {
			return err
		}
	}
	return nil
}
