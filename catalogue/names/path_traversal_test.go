package names

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLeavesDirectory(t *testing.T) {
	for path, leaves := range map[string]bool{
		"": false, "a": false, "a/b.c": false, "a..b/..c/c..": false, "...": false, "a//b": false, "%41": false, "a.%2eb": false,
		"..": true, ".": true, "a/..": true, "../a": true, "a/./b": true, "a/../../b": true, "/..": true,
		"a/%2e%2e/b": true, "a/%2E./b": true, "a%2f..%2Fb": true, "a/%252e%252e/b": true,
	} {
		require.Equal(t, leaves, leavesDirectory(path), path)
	}
}

func TestPlainPath(t *testing.T) {
	for path, plain := range map[string]string{
		"/a/b": "/a/b", "/a b+c": "/a b+c", "/": "/", "a": "/a", "//a///b": "/a/b", "/a/b/": "/a/b", "/.a/b..": "/.a/b..",
		"/%61": "/a", "/%4a%4A": "/JJ", "/%2561": "/a", "/%25%36%31": "/a", "/%252525252561": "/a", "/%%361": "/a",
		"/%": "/%", "/%2": "/%2", "/%zz%4": "/%zz%4", "/%00%0a%7f": "/%00%0a%7f", "/a%2f%2Fb": "/a/b", "/%c3%a9": "/é",
		"/a/./b/../c": "/a/c", "/a/%2e%2e/c": "/c", "/../c": "/../c", "/a/../../c": "/../c",
	} {
		require.Equal(t, plain, PlainPath(path), path)
		require.Equal(t, plain, PlainPath(plain), path)
	}
}
