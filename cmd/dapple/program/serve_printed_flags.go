//go:build !windows

package program

import (
	"fmt"
	"log/slog"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// printedSettings are the flags of serve that change what clients get or what is logged, but that members do not
// compare. `dapple cluster join` prints them, so that a new node behaves like the others.
var printedSettings = strings.Fields(`
	console default-consistency geoip-database http-client-ca http-insecure http2 net-http stop-delay store-keys
	login-failures login-interval oidc-client-file
	changes-heartbeat changes-readers changes-readers-per-account
	body-timeout index-timeout query-timeout stream-timeout write-timeout
	max-bodies-in-flight max-body max-connections max-connections-per-source max-items max-long-reads
	access-log audit-log log-format log-level otlp-endpoint otlp-ratio slow-request trace-file`)

// printedFlags returns a flag for each of printedSettings that does not have its default value.
func printedFlags(parsed *kong.Context) (flags []string) {
	for _, flag := range parsed.Flags() {
		if !slices.Contains(printedSettings, flag.Name) || hasDefault(flag) {
			continue
		}

		value := flag.Target.Interface()
		if level, ok := value.(slog.Level); ok {
			value = strings.ToLower(level.String())
		}
		if flag.Name == "otlp-endpoint" {
			value = withoutCredentials(flag.Target.String())
		}

		if value == true {
			flags = append(flags, "--"+flag.Name)
		} else {
			flags = append(flags, fmt.Sprintf("--%s=%v", flag.Name, value))
		}
	}

	slices.Sort(flags)
	return flags
}

// hasDefault reports whether a flag's value equals its default, however it was spelt.
func hasDefault(flag *kong.Flag) bool {
	if flag.Default == "" {
		return flag.Target.IsZero()
	}

	fallback := reflect.New(flag.Target.Type()).Elem()
	text := kong.ScanFromTokens(kong.Token{Type: kong.FlagValueToken, Value: flag.Default})
	if err := flag.Mapper.Decode(&kong.DecodeContext{Value: flag.Value, Scan: text}, fallback); err != nil {
		return false
	}
	return fallback.Equal(flag.Target)
}

// withoutCredentials returns a URL without the parts that may hold a secret: the user, the query, the fragment,
// and any path but OTLP's usual one.
func withoutCredentials(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return "" // the node refuses to start
	}

	public := url.URL{Scheme: u.Scheme, Host: u.Host}
	if u.Path == "/v1/traces" {
		public.Path = u.Path
	}

	return public.String()
}
