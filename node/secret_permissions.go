package node

import (
	"log/slog"
	"os"
)

// secretFile is a setting that names a file with secrets. file is "" if it is not set.
type secretFile struct {
	setting, file string
	// isNeverSent is set for a key that the node only uses in proofs, so that no other server can repeat it.
	isNeverSent bool
}

// secretFiles lists the files whose contents other users must not read, and that a bug report must not repeat.
func secretFiles(cfg *Config) []secretFile {
	return []secretFile{
		{"cluster-key-file", cfg.ClusterKeyFile, true},
		{"cluster-tls-key", cfg.TLSKey, true},
		{"http-tls-key", cfg.HTTPTLSKey, true},
		{"join-token-file", cfg.JoinTokenFile, false},
		{"oidc-client-file", cfg.Auth.OIDCClients, false},
		{"store-keys", cfg.StoreKeys, false},
	}
}

// warnOfOpenKeys warns of secrets that every user of the host can read.
func warnOfOpenKeys(cfg Config, logger *slog.Logger) {
	for _, secret := range secretFiles(&cfg) {
		if secret.file == "" {
			continue
		}
		info, err := os.Stat(secret.file)
		if err == nil && info.Mode().Perm()&0o004 != 0 { // a missing file is reported where it is read
			logger.Warn("every user of this host can read a secret file: give it the mode 0600", "setting", secret.setting, "file", secret.file, "mode", info.Mode().Perm())
		}
	}
}
