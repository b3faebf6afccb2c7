package endpoint

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/client"
)

func TestSameServer(t *testing.T) {
	at := func(scheme, host string, port int) *client.Protocol {
		return &client.Protocol{Scheme: scheme, Hostname: host, Port: port}
	}
	for name, c := range map[string]struct {
		a, b *client.Protocol
		want Answer
	}{
		"letter case":               {at("DAVS", "Door.example.org", 443), at("davs", "door.EXAMPLE.org.", 443), Yes},
		"default port of https":     {at("https", "h", 0), at("davs", "h", 443), Yes},
		"default port of http":      {at("dav", "h", 0), at("http", "h", 80), Yes},
		"default port of root":      {at("root", "h", 0), at("root", "h", 1094), Yes},
		"IPv6 in brackets":          {at("https", "[::1]", 0), at("https", "::1", 0), Yes},
		"folders without a host":    {at("file", "", 0), at("file", "localhost", 1), Yes},
		"two schemes":               {at("davs", "h", 443), at("root", "h", 1094), Maybe},
		"two schemes of HTTP":       {at("davs", "h", 443), at("https", "h", 8443), Maybe},
		"unknown default port":      {at("gsiftp", "h", 0), at("gsiftp", "h", 2811), Maybe},
		"folders with two hosts":    {at("file", "a", 0), at("file", "b", 0), Maybe},
		"folder of a server's host": {at("file", "h", 0), at("davs", "h", 443), Maybe},
		"two ports":                 {at("davs", "h", 443), at("DAVS", "h", 8443), No},
		"default and other port":    {at("davs", "h", 0), at("davs", "h", 8443), No},
		"two hosts":                 {at("davs", "a", 443), at("davs", "b", 443), No},
		"folder of another host":    {at("file", "", 0), at("davs", "h", 443), No},
	} {
		assert.Equal(t, c.want, SameServer(c.a, c.b), name)
		assert.Equal(t, c.want, SameServer(c.b, c.a), name)
	}
}
