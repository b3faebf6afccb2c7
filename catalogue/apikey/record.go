// Package apikey defines the text and the record of an API key. The commands are in catalogue/account, and
// httpapi/auth accepts keys.
package apikey

import (
	"bytes"
	"encoding/binary"
	"iter"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	// MaxSeconds is the longest lifetime of a key.
	MaxSeconds = 366 * 24 * 3600
	// MaxPerAccount bounds the records of an account, which several commands scan.
	MaxPerAccount = 100
	// Notice is the remaining lifetime below which a key is announced, as in the alert DappleAPIKeyEnds.
	Notice = 14 * 24 * time.Hour

	recordFormat = 1
)

// Record describes a key. A command that ends all tokens of the key's login deletes the record, so that no later
// change can revive the key.
type Record struct {
	Digest []byte
	Name   string
	// Identity is the user name that has made the key.
	Identity string
	// Created and Expires are log times.
	Created, Expires int64
	ReadOnly         bool
}

func storeKey(account string, digest []byte) []byte {
	return append(kv.TextKey0(kv.TableAPIKey, account), digest...)
}

// Encode returns the stored form. It has the lifetime, so setting the time of creation back also moves the expiry.
func (k *Record) Encode() []byte {
	b := binary.AppendVarint([]byte{recordFormat}, k.Created)
	b = binary.AppendVarint(b, k.Expires-k.Created)
	b = kv.AppendString(b, k.Name)
	b = kv.AppendString(b, k.Identity)
	return kv.AppendBool(b, k.ReadOnly)
}

// Parse decodes the result of Encode.
func Parse(digest, value []byte) (*Record, error) {
	r := kv.NewRecordReader(value, recordFormat)
	created, lifetime := r.Varint(), r.Varint()
	k := &Record{Digest: bytes.Clone(digest), Created: created, Expires: created + lifetime, Name: r.Text(), Identity: r.Text(), ReadOnly: r.Bool()}
	return k, kv.RecordError(r.Done(), "API key", k.Name)
}

// Find returns the key of an account that has a digest, or nil. The key may have expired.
func Find(v kv.View, account string, digest []byte) (*Record, error) {
	value, found, err := v.Get(storeKey(account, digest))
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, nil
	}
	return Parse(digest, value)
}

// List returns the keys of an account, including expired keys, in the order of their digests.
func List(v kv.View, account string) ([]*Record, error) {
	low := storeKey(account, nil)
	return kv.List(v, low, func(key, value []byte) (*Record, error) { return Parse(key[len(low):], value) })
}

// Owned is a key with its account.
type Owned struct {
	Account string
	*Record
}

// All returns the keys of all accounts, including expired keys.
func All(v kv.View) iter.Seq2[Owned, error] {
	low := []byte{kv.TableAPIKey}
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, value []byte) (Owned, error) {
		account, digest, _ := bytes.Cut(key[len(low):], []byte{0})
		k, err := Parse(digest, value)
		return Owned{string(account), k}, err
	})
}

// Put stores a key of an account.
func Put(tx kv.Writer, account string, k *Record) { tx.Put(storeKey(account, k.Digest), k.Encode()) }

// Delete removes a key of an account.
func Delete(tx kv.Writer, account string, k *Record) { tx.Delete(storeKey(account, k.Digest)) }
