package kv

import "bytes"

// The options of Rucio's configuration that affect replica lists. They are cached in memory, like accounts and
// RSEs, so listing replicas need not read them from the store. Other options are not cached, because movers write
// some of those often.
const (
	// OptionSiteCache is the prefix of options that hold the address of a site's cache. The site's name
	// follows it.
	OptionSiteCache = "root-proxy-internal/"
	// OptionSignatureLifetime is the option for the default lifetime of signed URLs, in seconds.
	OptionSignatureLifetime = "credentials/signature_lifetime"
)

// GetOption returns the value of the option SECTION/OPTION as JSON, or "" if there is none.
func GetOption(v View, name string) (string, error) {
	b, found, err := v.Get(SystemKey(systemOption + name))
	if err != nil || !found {
		return "", err
	}
	s, err := parseSetting(name, b)
	return s.Value, err
}

func isListOption(name []byte) bool {
	return bytes.HasPrefix(name, []byte(systemOption+OptionSiteCache)) || string(name) == systemOption+OptionSignatureLifetime
}
