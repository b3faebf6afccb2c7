package program

import (
	"regexp"
	"slices"

	"github.com/alecthomas/kong"
)

// commonServeFlags are the flags in the short help of serve: those with which a usual cluster is formed and run.
var commonServeFlags = []string{
	"config", "check", "node-id", "data-dir", "http-addr", "cluster-addr", "cluster-advertise", "join", "bootstrap-expect",
	"root-user", "root-password-file", "cluster-key-file", "join-token-file", "http-tls-cert", "http-tls-key", "http-insecure",
	"trusted-proxy", "backup-to", "audit-log", "log-level",
}

// developerFlags are left out of the short help of dev too.
var developerFlags = []string{"debug-addr", "net-http", "no-log-journal", "write-log-first"}

// flagSections divide the flags of serve by name, in the help and in the manual. A flag belongs to the first section
// that matches.
var flagSections = []struct{ title, names string }{
	{"The node", `^(config|check|node-id|data-dir|join|bootstrap-expect|learner|name-schema|root-.*|allow-readable-secrets|.*-addr|.*-advertise)$`},
	{"Traffic between nodes", `^(cluster-|join-token)`},
	{"HTTPS, proxies and optional features", `^(http|net-http|cors-|console|geoip-|store-keys)|-proxy$`},
	{"Logins and tokens", `^(oidc-|login-|token-|password-|signing-)`},
	{"Backups", `^(backup-|archive|s3-)`},
	{"Logs and traces", `^(log-level|log-format|trace-|otlp-)|-log$`},
	{"Change feed", `^changes-`},
	{"Timeouts and limits", `-timeout$|^(max-|idempotency-|stop-)`},
	{"Storage, replication and background work", ``},
}

func isServe(command *kong.Node) bool { return command.FullPath() == "dapple serve" }

func isRareNodeFlag(command *kong.Node, flag *kong.Flag) bool {
	if isServe(command) {
		return !slices.Contains(commonServeFlags, flag.Name)
	}
	return slices.Contains(developerFlags, flag.Name)
}

// arrangeServeFlags sorts the flags of serve into flagSections.
func arrangeServeFlags(serve *kong.Node) {
	left := slices.Clone(serve.Flags) // the parser still uses the original
	serve.Flags = nil

	for _, section := range flagSections {
		group, names := &kong.Group{Key: section.title, Title: section.title + ":"}, regexp.MustCompile(section.names)
		left = slices.DeleteFunc(left, func(flag *kong.Flag) bool {
			if !names.MatchString(flag.Name) {
				return false
			}

			flag.Group = group
			serve.Flags = append(serve.Flags, flag)
			return true
		})
	}
}
