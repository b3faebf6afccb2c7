package loopback

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIsAddress(t *testing.T) {
	for address, want := range map[string]bool{
		"127.0.0.2:80": true, "[::1]:80": true, "LocalHost:80": true,
		":80": false, "0.0.0.0:80": false, "localhost.example.org:80": false, "127.0.0.1": false,
	} {
		assert.Equal(t, want, IsAddress(address), address)
	}
}
