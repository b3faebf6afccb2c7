package node

import (
	"crypto/rand"
	"errors"
	"fmt"
	"unicode/utf8"
	"uuid"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/password"
)

// firstSettings returns the settings of a new cluster.
func firstSettings(cfg Config) []*command.Setting {
	if cfg.NameSchema == "" {
		return nil
	}
	return []*command.Setting{{Name: names.SettingSchema, Value: cfg.NameSchema}}
}

// errNoRoot is the error for forming a cluster without a user name and password for the root account.
var errNoRoot = markWrongSetting(errors.New("no cluster can be formed without root's first identity: " +
	"set DAPPLE_ROOT_USER and DAPPLE_ROOT_PASSWORD or DAPPLE_ROOT_PASSWORD_FILE"))

// genesisBuilder returns a function that builds the first command of a new cluster. The node that forms the
// cluster generates all random values in it, once.
func genesisBuilder(cfg Config) func(clusterID [16]byte) (*command.Genesis, error) {
	return func(clusterID [16]byte) (*command.Genesis, error) {
		if cfg.RootUser == "" || cfg.RootPassword == "" {
			return nil, errNoRoot
		}
		if err := password.CheckNew(cfg.RootPassword); err != nil {
			return nil, markWrongSetting(fmt.Errorf("no cluster can be formed with root's first password: %w", err))
		}
		if length := utf8.RuneCountInString(cfg.RootPassword); length < cfg.Auth.PasswordLength {
			cfg.Logger.Warn("root's first password is short; change it: dapple account set-password",
				"characters", length, "recommended", cfg.Auth.PasswordLength)
		}
		hash := cfg.RootPasswordHash
		if hash == "" {
			var err error
			if hash, err = password.Hash(cfg.RootPassword); err != nil {
				return nil, fmt.Errorf("root's password: %w", err)
			}
		}
		seed := make([]byte, 32)
		if _, err := rand.Read(seed); err != nil {
			return nil, err
		}
		return &command.Genesis{
			ClusterId: clusterID[:], RootIdentity: cfg.RootUser, RootPassword: hash,
			KeyId: uuid.NewV4().String(), KeySeed: seed, Schema: kv.SchemaVersion, Features: uint32(*cfg.FeatureLevel),
			Settings: firstSettings(cfg),
		}, nil
	}
}
