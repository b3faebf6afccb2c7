package catalogue

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Genesis executes command.Genesis: it creates the catalogue of a new cluster with its id, the account root
// with a user name and password, and the key that signs tokens.
func Genesis(tx changes.Tx, at kv.Stamp, c *command.Genesis) ([]byte, error) {
	_, formed, err := kv.ClusterID(tx)
	switch {
	case err != nil:
		return nil, err
	case formed:
		return nil, command.Errorf(command.CodeDuplicateGenesis, "the cluster has been formed already")
	}
	if c.Schema > kv.SchemaVersion {
		return nil, fmt.Errorf("schema version %d: this program knows %d", c.Schema, kv.SchemaVersion)
	}
	if c.Features > kv.NewestFeatureLevel {
		return nil, fmt.Errorf("feature level %d: this program knows %d", c.Features, kv.NewestFeatureLevel)
	}
	if err := validateGenesis(c); err != nil {
		return nil, err
	}
	id, err := kv.NextID(tx, kv.IDAccount)
	if err != nil {
		return nil, err
	}
	kv.PutFeatureLevel(tx, uint64(c.Features))
	tx.Put(kv.SystemKey(kv.SystemCluster), c.ClusterId)
	kv.PutNextID(tx, kv.IDAccount, id+1)
	root := &account.Account{
		Name: account.Root, ID: id, Type: account.TypeService, Status: account.StatusActive, Email: c.RootEmail, Created: at.Time, Updated: at.Time,
	}
	account.Create(tx, at, root)
	account.PutIdentity(tx, &account.Identity{
		Type: account.IdentityUserpass, Name: c.RootIdentity, Created: at.Time, Email: c.RootEmail, PasswordHash: c.RootPassword,
	})
	account.PutGrant(tx, account.IdentityUserpass, c.RootIdentity, &account.Grant{Account: account.Root, Created: at.Time, Default: true})
	account.PutSigningKey(tx, &account.SigningKey{ID: c.KeyId, Seed: c.KeySeed, Created: at.Time})
	if c.Features >= kv.Level10 {
		metaindex.Start(tx)
	}
	if c.Features >= kv.Level11 {
		kv.PutIndexProgress(tx, kv.SystemIndexes, nil, true)
	}
	for _, s := range c.Settings {
		kv.PutSetting(tx, s.Name, s.Value)
	}
	return nil, nil
}

func validateGenesis(c *command.Genesis) error {
	switch {
	case len(c.ClusterId) != 16 || [16]byte(c.ClusterId) == [16]byte{}:
		return command.Errorf(command.CodeInvalidObject, "a cluster id is 16 bytes that are not all zero")
	case c.RootPassword == "":
		return command.Errorf(command.CodeInvalidObject, "root needs the hash of a password")
	case c.KeyId == "" || len(c.KeyId) > account.MaxTokenID || !names.IsPlainText(c.KeyId) || len(c.KeySeed) != account.SigningSeedLen:
		return command.Errorf(command.CodeInvalidObject, "the signing key needs an id and a seed of %d bytes", account.SigningSeedLen)
	}
	if err := names.ValidateText("email", c.RootEmail); err != nil {
		return err
	}
	for _, s := range c.Settings {
		if err := ValidateSetting(s.GetName(), s.GetValue()); err != nil {
			return err
		}
	}
	return account.ValidateIdentity(c.RootIdentity)
}
