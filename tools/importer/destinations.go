package importer

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// ErrMissing is returned, wrapped, if a scope or an RSE is missing. A confined account does not get it for a scope,
// because that may only be hidden.
var ErrMissing = errors.New("does not exist")

// destinations tracks the scopes and RSEs that exist, and creates missing ones. It is not safe for
// concurrent use.
type destinations struct {
	client  *client.Client
	account string
	create  bool
	scopes  map[string]client.OwnedScope
	// rses maps the name of each existing RSE to whether the RSE is deterministic.
	rses map[string]bool
	// rseDetails caches the details of RSEs, for computing paths. settings caches the cluster
	// settings.
	rseDetails map[string]*rse.RSE
	settings   *clusterMirror
	// sites is nil until a list has a URL.
	sites *listing.Sites
	// rehearsal is set in a dry run. It checks each new scope or RSE instead of creating it.
	rehearsal *rehearsal
}

func readDestinations(ctx context.Context, c *client.Client, cfg Config) (*destinations, error) {
	p := &destinations{client: c, account: cfg.Account, create: cfg.Create, scopes: map[string]client.OwnedScope{}, rses: map[string]bool{}, rseDetails: map[string]*rse.RSE{}}
	scopes, err := c.ScopeOwners(ctx)
	if err != nil {
		return nil, fmt.Errorf("list scopes: %w", err)
	}
	for _, scope := range scopes {
		p.scopes[scope.Scope] = scope
	}
	for rse, err := range c.ListRSEs(ctx, "") {
		if err != nil {
			return nil, fmt.Errorf("list RSEs: %w", err)
		}
		p.rses[rse.RSE] = rse.Deterministic
	}
	return p, nil
}

// ensureScope returns nil if the scope exists, and otherwise adds it if Config.Create is set. With
// pathNames, a new scope accepts any path as a name.
func (p *destinations) ensureScope(ctx context.Context, scope string, pathNames bool) (err error) {
	switch _, known := p.scopes[scope]; {
	case known:
		return nil
	case !p.create:
		return p.missingScopeError(ctx, scope)
	case p.rehearsal != nil:
		err = p.rehearsal.addScope(ctx, scope)
	case pathNames:
		err = p.client.AddPathScope(ctx, p.account, scope)
	default:
		err = p.client.AddScope(ctx, p.account, scope)
	}
	if ignoreConflict(err) != nil {
		return fmt.Errorf("add scope %s: %w", scope, err)
	}
	p.scopes[scope] = client.OwnedScope{Scope: scope, Account: p.account, PathNames: pathNames}
	return nil
}

// missingScopeError explains a scope that the server does not list. A confined account cannot tell whether it exists.
func (p *destinations) missingScopeError(ctx context.Context, scope string) error {
	if me, err := p.client.Whoami(ctx); err == nil && me.Type == client.AccountConfined {
		return fmt.Errorf("scope %s does not exist, or is hidden from this account", scope)
	}
	return fmt.Errorf("scope %s %w", scope, ErrMissing)
}

// ensureRSE checks that an RSE exists, and adds a missing one if Config.Create is set. It reports whether the RSE
// is deterministic (computes a file's path from its name). A new RSE is deterministic and has no protocol.
func (p *destinations) ensureRSE(ctx context.Context, rse string) (deterministic bool, err error) {
	switch deterministic, known := p.rses[rse]; {
	case known:
		return deterministic, nil
	case !p.create:
		return false, fmt.Errorf("RSE %s %w", rse, ErrMissing)
	case p.rehearsal != nil:
		if err = p.rehearsal.addRSE(ctx, rse); err == nil {
			p.rseDetails[rse], err = p.planRSE(ctx, rse)
		}
	default:
		err = p.client.AddRSE(ctx, rse, client.RSESettings{})
	}
	if ignoreConflict(err) != nil {
		return false, fmt.Errorf("add RSE %s: %w", rse, err)
	}
	p.rses[rse] = true
	return true, nil
}

// planRSE returns the details that an RSE with this name would have if the import created it. It does not create it.
func (p *destinations) planRSE(ctx context.Context, name string) (*rse.RSE, error) {
	if err := p.readSettings(ctx); err != nil {
		return nil, err
	}
	return p.settings.RSE(&client.RSEDetails{RSE: client.RSE{RSE: name, Deterministic: true, Writable: true}}, "")
}

// readSettings reads the settings of the cluster, once.
func (p *destinations) readSettings(ctx context.Context) error {
	if p.settings != nil {
		return nil
	}
	var settings map[string]string
	if err := p.client.Call(ctx, http.MethodGet, []string{"cluster", "settings"}, nil, &settings); err != nil && !errors.Is(err, client.ErrNotFound) {
		return fmt.Errorf("read the settings of the cluster: %w", err)
	}
	p.settings = newClusterMirror(settings)
	return nil
}

// readRSE returns the details of an existing RSE. The caller must not modify it.
func (p *destinations) readRSE(ctx context.Context, name string) (*rse.RSE, error) {
	if known := p.rseDetails[name]; known != nil {
		return known, nil
	}
	if err := p.readSettings(ctx); err != nil {
		return nil, err
	}
	details, err := p.client.GetRSE(ctx, name)
	if err != nil {
		return nil, err
	}
	attributes, err := p.client.RSEAttributes(ctx, name)
	if err != nil {
		return nil, err
	}
	algorithm, _ := attributes[rse.AttributePathAlgorithm].(string)
	p.rseDetails[name], err = p.settings.RSE(&details, algorithm)
	return p.rseDetails[name], err
}

// locate is listing.Sites.Locate.
func (p *destinations) locate(ctx context.Context, name string, url *listing.Location, path string) (owner, below string, err error) {
	if p.sites == nil {
		if p.sites, err = listing.ReadSites(ctx, p.client); err != nil {
			return "", "", err
		}
	}
	owner, below = p.sites.Locate(name, url, path)
	return owner, below, nil
}

// ignoreConflict returns nil if err says that the item already exists, and otherwise err.
func ignoreConflict(err error) error {
	if errors.Is(err, client.ErrConflict) {
		return nil
	}
	return err
}
