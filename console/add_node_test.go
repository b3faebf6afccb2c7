package console_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func pageOfNewNode(t *testing.T, configure func(*node.Config)) string {
	v := newVisitor(t, testcluster.Start(t, 1, configure).URLs()[0])
	v.logIn("")
	_, page := v.send(v.follow("settings", "add-node"), "")
	return page
}

func TestNewNodeNeedsTheSecretsOfURLs(t *testing.T) {
	page := pageOfNewNode(t, func(cfg *node.Config) {
		cfg.Auth.OIDC = map[string]string{"https://ann:private@127.0.0.1:1/realm": "dapple"}
		cfg.Backups.S3.Endpoint = "http://ann:private@127.0.0.1:1"
		cfg.Backups.To = "s3://ann:private@bucket/dapple"
		cfg.FlagsForNewNodes = []string{"--otlp-endpoint=http://127.0.0.1:1"}
	})

	assert.NotContains(t, page, "ann:")
	assert.NotContains(t, page, "private@")
	for _, flag := range []string{"--backup-to", "--oidc-issuer", "--otlp-endpoint", "--s3-endpoint"} {
		assert.Regexp(t, "If the members' <code>"+flag+"</code> has a user name.* yourself", page)
	}

	page = pageOfNewNode(t, func(cfg *node.Config) { cfg.Backups.To = t.TempDir() })
	assert.Contains(t, page, "--backup-to=")
	assert.NotContains(t, page, "yourself")
}
