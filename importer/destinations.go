package importer

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// ErrMissing is returned, wrapped, if a scope or an RSE is missing.
var ErrMissing = errors.New("does not exist")

// destinations are the scopes and RSEs that exist. It is not safe for concurrent use.
type destinations struct {
	client  *client.Client
	account string
	create  bool
	scopes  map[string]bool
	rses    map[string]bool // by name, whether it is deterministic
	// folders caches the PFNs of the folders in which RSEs keep their files.
	folders map[string]string
}

func findPlaces(ctx context.Context, c *client.Client, cfg Config) (*destinations, error) {
	p := &destinations{client: c, account: cfg.Account, create: cfg.Create, scopes: map[string]bool{}, rses: map[string]bool{}, folders: map[string]string{}}
	scopes, err := c.Scopes(ctx)
	if err != nil {
		return nil, fmt.Errorf("list scopes: %w", err)
	}
	for _, scope := range scopes {
		p.scopes[scope] = true
	}
	for rse, err := range c.ListRSEs(ctx, "") {
		if err != nil {
			return nil, fmt.Errorf("list RSEs: %w", err)
		}
		p.rses[rse.RSE] = rse.Deterministic
	}
	return p, nil
}

// scope makes sure that a scope is there.
func (p *destinations) scope(ctx context.Context, scope string) error {
	if p.scopes[scope] {
		return nil
	}
	if !p.create {
		return fmt.Errorf("scope %s %w", scope, ErrMissing)
	}
	if err := there(p.client.AddScope(ctx, p.account, scope)); err != nil {
		return fmt.Errorf("add scope %s: %w", scope, err)
	}
	p.scopes[scope] = true
	return nil
}

// rse makes sure that an RSE is there. One that is added is deterministic and has no protocol.
func (p *destinations) rse(ctx context.Context, rse string) (deterministic bool, err error) {
	if deterministic, known := p.rses[rse]; known {
		return deterministic, nil
	}
	if !p.create {
		return false, fmt.Errorf("RSE %s %w", rse, ErrMissing)
	}
	if err := there(p.client.AddRSE(ctx, rse, client.RSESettings{})); err != nil {
		return false, fmt.Errorf("add RSE %s: %w", rse, err)
	}
	p.rses[rse] = true
	return true, nil
}

// errCutPath refuses a path that the catalogue would store only in part.
var errCutPath = errors.New("a PFN ends at ?, so rename the file")

// pfn returns the PFN of a path at an RSE, by one of its protocols.
func (p *destinations) pfn(ctx context.Context, rse, path string) (string, error) {
	if strings.Contains(path, "?") {
		return "", fmt.Errorf("path %q: %w", path, errCutPath)
	}
	folder, known := p.folders[rse]
	if !known {
		details, err := p.client.GetRSE(ctx, rse)
		if err != nil {
			return "", err
		}
		if len(details.Protocols) == 0 {
			return "", fmt.Errorf("RSE %s is not deterministic and has no protocol, which would say where its files are", rse)
		}
		first := details.Protocols[0]
		folder = fmt.Sprintf("%s://%s:%d/%s/", first.Scheme, first.Hostname, first.Port, strings.Trim(first.Prefix, "/"))
		p.folders[rse] = folder
	}
	return folder + strings.TrimLeft(path, "/"), nil
}

// there ignores the error for an item that exists already.
func there(err error) error {
	if errors.Is(err, client.ErrConflict) {
		return nil
	}
	return err
}
