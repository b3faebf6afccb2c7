package mover

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/storage"
)

// completeWebAccess returns Web, completed by HTTP and Token.
func (c *Config) completeWebAccess() storage.WebAccess {
	web, token := c.Web, c.Token
	web.HTTP = cmp.Or(web.HTTP, c.HTTP)
	if web.Token == nil && token != "" {
		web.Token = func(host string) (string, error) {
			if host != "" { // no host has a token of its own
				return "", nil
			}
			return token, nil
		}
	}
	return web
}
