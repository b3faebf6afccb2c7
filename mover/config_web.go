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
			if host != "" { // Config.Token is the default token; there are no per-host tokens
				return "", nil
			}
			return token, nil
		}
	}
	return web
}
