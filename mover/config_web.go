package mover

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/storage"
)

// completeWebAccess returns Config.Web, with the older fields Config.HTTP and Config.Token filled in where Web
// lacks them.
func (c *Config) completeWebAccess() storage.WebAccess {
	web, token := c.Web, c.Token
	web.HTTP = cmp.Or(web.HTTP, c.HTTP)
	if web.Token == nil && token != "" {
		web.Token = func(host string) (string, error) {
			// The configured token is the default token, which is requested with an empty host. No host has its own
			// token.
			if host != "" {
				return "", nil
			}
			return token, nil
		}
	}
	return web
}
