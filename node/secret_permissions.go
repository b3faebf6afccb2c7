package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/dapple-catalogue/dapple/internal/shell"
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

// checkSecretFiles returns an error for each key or password file that every user of the host can read. Only a start
// calls it: a file that is replaced later must not stop a running node.
func (c Config) checkSecretFiles() error {
	if c.AllowReadableSecrets {
		return nil
	}

	var problems []error
	for _, secret := range append(secretFiles(&c), secretFile{setting: "root-password-file", file: c.RootPasswordSource}) {
		if isReadableByAll(secret.file) {
			problems = append(problems, fmt.Errorf("%s: every user of this host can read %s: give it to the node's user, and run %s",
				secret.setting, secret.file, shell.Command("chmod 600 %s", secret.file)))
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return markWrongSetting(errors.Join(append(problems, errReadableSecrets)...))
}

var errReadableSecrets = errors.New("if a container's secrets cannot have another mode, set DAPPLE_ALLOW_READABLE_SECRETS=true (--allow-readable-secrets)")

// The permission bits for users other than the owner and the group.
const othersRead, othersSearch = 0o004, 0o001

// isReadableByAll reports whether a path leads to a regular file that every user may read, through folders that every
// user may search. A missing file is reported where it is read.
func isReadableByAll(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	if !info.Mode().IsRegular() || info.Mode()&othersRead == 0 {
		return false
	}

	target, err := resolvePath(path)
	if err != nil {
		return false // others find no path to it either, as to a deleted file that is still open
	}
	return isSearchableByAll(filepath.Dir(target))
}

// resolvePath returns an absolute path without links. It does not clean the path first, as filepath.Abs would, because
// ".." after a link leads to the parent of that link's target.
func resolvePath(path string) (string, error) {
	if filepath.IsAbs(path) {
		return filepath.EvalSymlinks(path)
	}

	current, err := os.Getwd()
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(current + string(filepath.Separator) + path)
}

// isSearchableByAll reports whether every user may search a folder and all folders above it.
func isSearchableByAll(folder string) bool {
	info, err := os.Stat(folder)
	if err != nil {
		return false
	}
	if info.Mode()&othersSearch == 0 {
		return false
	}

	parent := filepath.Dir(folder)
	return parent == folder || isSearchableByAll(parent)
}
