package account

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// SigningKey signs tokens. A new key is added before an old one is deleted, so there may be
// several.
type SigningKey struct {
	ID string
	// Seed is the Ed25519 seed, 32 bytes.
	Seed    []byte
	Created int64
}

const signingKeyFormat = 1

func appendSigningKey(b []byte, k *SigningKey) []byte {
	b = append(b, signingKeyFormat)
	b = binary.AppendVarint(b, k.Created)
	return kv.AppendString(b, string(k.Seed))
}

func parseSigningKey(id string, b []byte) (SigningKey, error) {
	r := kv.NewRecordReader(b, signingKeyFormat)
	k := SigningKey{ID: id, Created: r.Varint(), Seed: []byte(r.Text())}
	return k, kv.RecordError(r.Done(), "signing key", id)
}

// SigningKeys returns all signing keys in ascending order of creation. The last one signs new
// tokens.
func SigningKeys(v kv.View) ([]SigningKey, error) {
	var keys []SigningKey
	low := []byte{kv.TableSigningKey}
	err := v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		k, err := parseSigningKey(string(key[1:]), value)
		keys = append(keys, k)
		return true, err
	})
	slices.SortStableFunc(keys, func(a, b SigningKey) int { return cmp.Compare(a.Created, b.Created) })
	return keys, err
}

// PutSigningKey stores a signing key.
func PutSigningKey(tx changes.Tx, k *SigningKey) {
	tx.Put(kv.TextKey(kv.TableSigningKey, k.ID), appendSigningKey(nil, k))
}

// AddSigningKey executes command.AddSigningKey: it adds a key that signs tokens. The cluster itself
// and admins may do that.
func AddSigningKey(tx changes.Tx, at kv.Stamp, c *command.AddSigningKey) ([]byte, error) {
	if c.Id == "" || len(c.Id) > MaxTokenID || !names.IsPlainText(c.Id) || len(c.Seed) != SigningSeedLen {
		return nil, command.Errorf(command.CodeInvalidObject, "a signing key has an id of 1 to %d characters and a seed of %d bytes", MaxTokenID, SigningSeedLen)
	}
	if at.Issuer != "" {
		if err := Authorize(tx, at.Issuer, ActionOperate, "add signing keys"); err != nil {
			return nil, err
		}
	}
	if _, found, err := tx.Get(kv.TextKey(kv.TableSigningKey, c.Id)); err != nil {
		return nil, err
	} else if found {
		return nil, command.Errorf(command.CodeInvalidValue, "signing key '%s' exists already", c.Id)
	}
	PutSigningKey(tx, &SigningKey{ID: c.Id, Seed: c.Seed, Created: at.Time})
	return nil, nil
}

// RotateSigningKey executes command.RotateSigningKey: it adds a key, which signs all tokens from now on.
// Tokens signed with earlier keys stay valid until those keys are deleted.
func RotateSigningKey(tx changes.Tx, at kv.Stamp, c *command.RotateSigningKey) ([]byte, error) {
	if err := Authorize(tx, at.Issuer, ActionManageSigningKeys); err != nil {
		return nil, err
	}
	return AddSigningKey(tx, at, &command.AddSigningKey{Id: c.Id, Seed: c.Seed})
}

// DeleteSigningKey executes command.DeleteSigningKey: it deletes a key and thereby invalidates all
// tokens that it has signed. The key that signs new tokens cannot be deleted. Only root may do
// that.
func DeleteSigningKey(tx changes.Tx, at kv.Stamp, c *command.DeleteSigningKey) ([]byte, error) {
	if err := Authorize(tx, at.Issuer, ActionManageSigningKeys); err != nil {
		return nil, err
	}
	found, err := HasSigningKey(tx, c.Id)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, command.Errorf(command.CodeKeyNotFound, "there is no signing key '%.64s'", c.Id)
	}
	keys, err := SigningKeys(tx)
	if err != nil {
		return nil, err
	}
	if keys[len(keys)-1].ID == c.Id {
		return nil, command.Errorf(command.CodeUnsupportedOperation, "signing key '%.64s' is the one that signs tokens; add another one first", c.Id)
	}
	tx.Delete(kv.TextKey(kv.TableSigningKey, c.Id))
	return nil, nil
}

// HasSigningKey reports whether there is a signing key with an id.
func HasSigningKey(v kv.View, id string) (bool, error) {
	_, found, err := v.Get(kv.TextKey(kv.TableSigningKey, id))
	return found, err
}
