package mover

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// completeWebAccess returns the settings for access to storage over HTTP (Config.Web). If they lack an HTTP client
// or a token, it takes those from the older fields Config.HTTP and Config.Token.
func (c *Config) completeWebAccess() storage.WebAccess {
	web, token := c.Web, c.Token
	web.HTTP = cmp.Or(web.HTTP, c.HTTP)
	if web.Token == nil && token != "" {
		web.Token = func(host string) (string, error) {
			// Callers pass a host name to get that storage server's own bearer token, and "" to get the default one.
			// Config.Token is only a default, so return no token for a named host.
			if host != "" {
				return "", nil
			}
			return token, nil
		}
	}
	return web
}
