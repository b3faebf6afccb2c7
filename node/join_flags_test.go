package node

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoinFlagsHaveNoSecretOfAnIssuer(t *testing.T) {
	const plain = "https://b.example.org/@ä/=api@project,https://any"
	for given, want := range map[string]string{
		"https://ann:secret@a.example.org/realm=dapple": "https://a.example.org/realm=dapple;",
		"https://ann:se@cret@a.example.org=dapple":      "https://a.example.org=dapple;",
		"https://secret@a.example.org=dapple":           "https://a.example.org=dapple;",
		"https://ann:se/cret@a.example.org=dapple":      "",
		"https://ann:se=cret@a.example.org=dapple":      "",
		"https://ann:se;cret@a.example.org=dapple":      "",
		"ann:secret@a.example.org=dapple":               "",
		"https://a.example.org?key=secret=dapple":       "",
		"https://a.example.org#secret=dapple":           "",
	} {
		flags := withoutSecrets([]string{"--cluster-insecure", "--oidc-issuer=" + given + ";" + plain})
		require.Equal(t, []string{"--cluster-insecure", "--oidc-issuer=" + want + plain}, flags, given)
	}

	require.Empty(t, withoutSecrets([]string{"--oidc-issuer=https://a.example.org?key=secret=dapple"}))
}

func TestJoinFlagsHaveNoSecretOfTheObjectStore(t *testing.T) {
	for given, want := range map[string]string{
		"https://store.example.org:9000":         "https://store.example.org:9000",
		"http://ann:secret@store.example.org":    "http://store.example.org",
		"https://ann:se/c@ret@store.example.org": "https://store.example.org",
		"ann:se://cret@store.example.org":        "store.example.org",
	} {
		require.Equal(t, []string{"--s3-endpoint=" + want}, withoutSecrets([]string{"--s3-endpoint=" + given}))
	}
}

func TestJoinFlagsHaveNoSecretOfTheBackupLocation(t *testing.T) {
	for given, want := range map[string]string{
		"s3://bucket/dapple":                   "s3://bucket/dapple",
		"s3://bucket/ann@site":                 "s3://bucket/ann@site",
		"/mnt/ann:a@site":                      "/mnt/ann:a@site",
		"s3://key:secret@bucket/dapple":        "s3://bucket/dapple",
		"s3://key:se/cret@bucket/dapple":       "s3://bucket/dapple",
		"s3://secret@bucket":                   "s3://bucket",
		"https://ann:secret@store.example.org": "https://store.example.org",
	} {
		require.Equal(t, []string{"--backup-to=" + want}, withoutSecrets([]string{"--backup-to=" + given}))
	}
}
