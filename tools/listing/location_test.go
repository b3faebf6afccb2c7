package listing

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/client"
)

func TestLocations(t *testing.T) {
	for text, want := range map[string]Location{
		"a%20b?c#d":                      {Path: "a%20b?c#d"},
		`D:\data\a`:                      {Path: `D:\data\a`, Guess: "/data/a"},
		"HTTPS://joe:x@Store.Org.:8/a+b": {Path: "/a+b", Scheme: "https", Host: "store.org", Port: 8},
		"davs://h/a%20%3F%23 ":           {Path: "/a ?#", Written: "/a%20%3F%23 ", Scheme: "davs", Host: "h"},
		"http://h/100%.txt":              {Path: "/100%.txt", Scheme: "http", Host: "h"},
		"http://h/a?sv=1&sig=2":          {Path: "/a", Written: "/a?sv=1&sig=2", Scheme: "http", Host: "h"},
		"file:/a%20b?c#d":                {Path: "/a b?c#d", Written: "/a%20b?c#d", Scheme: "file"},
		"s3://bucket/a%20b?c":            {Path: "a%20b?c", Scheme: "s3", Host: "bucket"},
		"srm://h/srm/managerv2?SFN=/a":   {Path: "/a", Scheme: "srm", Host: "h"},
	} {
		assert.Equal(t, want, ReadLocation(text), text)
	}

	assert.Equal(t, Location{Path: "/a%20b?c", Guess: "/a b", Scheme: "http", Host: "h"}, ReadPFN("http://h/a%20b?c"))
}

func TestDoubtfulURLs(t *testing.T) {
	for text, isUnusable := range map[string]bool{
		"https://h/download?id=17": false, "root://h//a?authz=secret": false, "https://h/a#page=2": false, "https://h/a%20100%": false,
		"https://h/a?X-Amz-Signature=0&versionId=7": true, "s3://b/a?versionId=7": true, "https://h/caf%E9": true,
		"https://h/a%0A": true, "https://h/a;https://h/b": true, "https://h:port/a": true,
	} {
		doubt := ReadLocation(text).Doubt
		assert.Error(t, doubt, text)
		assert.Equal(t, isUnusable, errors.Is(doubt, ErrUnusableURL), text)
	}
}

func TestOwnersOfURLs(t *testing.T) {
	sites := &Sites{folders: map[Location][]folder{}}
	for name, p := range map[string]client.Protocol{
		"OWN":    {Scheme: "https", Hostname: "Store.org", Port: 443, Prefix: "/data/"},
		"INNER":  {Scheme: "https", Hostname: "store.org", Port: 443, Prefix: "/data/inner"},
		"PORT":   {Scheme: "https", Hostname: "store.org", Port: 8443, Prefix: "/data"},
		"MIRROR": {Scheme: "davs", Hostname: "mirror.org", Port: 443, Prefix: "/data"},
		"BUCKET": {Scheme: "s3s", Hostname: "s3.org", Port: 443, Prefix: "/bucket/rucio"},
		"LOCAL":  {Scheme: "file", Hostname: "localhost", Prefix: "/data"},
	} {
		sites.RSEs = append(sites.RSEs, client.RSEDetails{RSE: client.RSE{RSE: name}, Protocols: []client.Protocol{p}})
	}

	for text, want := range map[string][2]string{
		"https://STORE.org/data/a": {"OWN", "a"}, "root://store.org//data//a/b": {"OWN", "a/b"}, "https://store.org/data/inner/a": {"INNER", "inner/a"},
		"https://store.org:8443/data/a": {"PORT"}, "https://Mirror.org/data/a": {"MIRROR"}, "s3://bucket/rucio/a": {"BUCKET"}, "file:///data/a": {"LOCAL"},
		"https://store.org/database/a": {}, "https://store.org:9/data/a": {}, "https://other.org/data/a": {},
	} {
		url := ReadLocation(text)
		owner, below := sites.Locate("OWN", &url, url.Path)
		assert.Equal(t, want, [2]string{owner, below}, text)
	}
}
