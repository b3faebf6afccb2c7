package redact

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSettingLosesItsSecrets(t *testing.T) {
	for setting, want := range map[string]string{
		"https://ann:pw@host:9000/realm":  "https://***@host:9000/realm",
		"s3://KEY:se/cr@et@bucket/prefix": "s3://***@bucket/prefix",
		"https://token@host":              "https://***@host",
		"https://host/a?token=t#f":        "https://host/a?***",
		"https://host/a?mail=a@b&token=t": "https://***@***",
		"https://ann:p?w@host":            "https://***@***",
		"https://ann:p#w@host":            "https://***@host",
		"ann:pw@host:7080":                "***@host:7080",
		"host:7080":                       "host:7080",
		"/home/ann@example.org/data#1":    "/home/ann@example.org/data#1",
	} {
		require.Equal(t, want, new(Secrets).AddAddress(setting, false), setting)
	}
	require.Equal(t, "https://host/***", new(Secrets).AddAddress("https://host/token/v1/traces", true))
}

func TestTextWithTheFormOfASecret(t *testing.T) {
	for text, want := range map[string]string{
		`Get "https://ann:p/w@host/a": refused`:        `Get "https://***@host/a": refused`,
		`Get "https://host/a?sig=1&b=2": refused`:      `Get "https://host/a?***": refused`,
		`at https://ann:p?w@host/a now`:                `at https://*** now`,
		"token eyJhbGciOi.eyJzdWIi.c2ln-_ is wrong":    "token *** is wrong",
		"sent Basic YW5uOmxvbmcgc2VjcmV0":              "sent Basic ***",
		"key dapple_ann_ABCDEFGHIJKLMNOPQRSTUVWXYZ234": "key dapple_ann_***",
		"n1@5f3a at http://host:8080/a has failed":     "n1@5f3a at http://host:8080/a has failed",
	} {
		require.Equal(t, want, new(Secrets).Hide(text), text)
	}
}

func TestKnownSecretsAreHiddenAnywhere(t *testing.T) {
	var s Secrets
	s.Add("node")
	s.Add(`a "long" one`)
	s.AddFile([]byte(`{"site": {"client_id": "catalogue", "client_secret": "in/json+1", "SCIM": {"password": "nested-one"}}}`))
	s.AddFile([]byte("[default]\r\naws_secret_access_key = in-ini-file\r\n"))
	s.AddFile([]byte("# comment\nbare-key-of-a-line=\n"))
	s.AddHeaders("authorization=Bearer%20in-header,team=x")
	s.AddAddress("s3://KEY:first-half/second-half@bucket", false)

	for _, secret := range []string{
		`a "long" one`, `a \"long\" one`, "in/json+1", "in%2Fjson%2B1", "nested-one", "in-ini-file", "bare-key-of-a-line=", "in-header", "second-half",
	} {
		require.Equal(t, "<***>", s.Hide("<"+secret+">"), secret)
	}
	require.Equal(t, "the node is the client catalogue", s.Hide("the node is the client catalogue"))

	text, err := s.JSON(map[string]any{"a": []string{`is a "long" one`}, "n": uint64(1<<63 + 1)})
	require.NoError(t, err)
	require.JSONEq(t, `{"a": ["is ***"], "n": 9223372036854775809}`, string(text))
	require.Contains(t, string(text), "9223372036854775809")
}
