package rse

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Claims counts the bytes that an unprivileged account has registered at an RSE and that no rule locks, or that no
// mover has verified. They are included in the RSE's usage counters, and tracked separately since feature level
// 10. The record of account 0 holds the sum over all accounts.
type Claims struct {
	// Unlocked is the total size of the replicas that an account has registered at an RSE and that no rule locks.
	// It counts against the account's quota.
	Unlocked uint64
	// Unread are the bytes of replicas whose files may not exist: no mover has read them, and they are either
	// unlocked or unconfirmed by a trusted account. They do not keep other accounts from writing to the RSE,
	// and are evicted first. Stored is the part of Unread in replicas whose state says that the file is at the
	// storage.
	Unread, Stored uint64
	// Reported is the value that Stored (the unverified bytes that should be on the storage) had when the storage
	// last reported its free space. It is set only in the record that sums up all accounts at the RSE.
	Reported uint64
}

// AccountClaims holds the Claims of one account at one RSE, with the numbers of both.
type AccountClaims struct {
	Account, RSE uint32
	Claims
}

const claimsFormat = 1

func claimsKey(account, rse uint32) []byte {
	return kv.AppendID(kv.AppendID(kv.TableKey(kv.TableClaims, 8), account), rse)
}

// ParseClaims decodes the stored record of the unlocked and unverified bytes that an account has registered at an
// RSE.
func ParseClaims(key, value []byte) (c AccountClaims, err error) {
	var rest []byte
	if c.Account, rest, err = kv.ParseID(key[1:]); err != nil {
		return c, err
	}
	if c.RSE, _, err = kv.ParseID(rest); err != nil {
		return c, err
	}
	r := kv.NewRecordReader(value, claimsFormat)
	c.Claims = Claims{Unlocked: r.Uvarint(), Unread: r.Uvarint(), Stored: r.Uvarint(), Reported: r.Uvarint()}
	return c, kv.RecordError(r.Done(), "claims of account", fmt.Sprint(c.Account))
}

// GetClaims returns the unlocked and unverified bytes that an account has registered at an RSE. Account 0 selects the
// sum over all accounts.
func GetClaims(v kv.View, account, rse uint32) (Claims, error) {
	if kept, err := kv.Reached(v, kv.Level10); err != nil || !kept {
		return Claims{}, err
	}
	key := claimsKey(account, rse)
	b, found, err := v.Get(key)
	if err != nil || !found {
		return Claims{}, err
	}
	c, err := ParseClaims(key, b)
	return c.Claims, err
}

// ClaimsOfAccount returns the unlocked and unverified bytes that an account has registered at each RSE, by ascending
// RSE number.
func ClaimsOfAccount(v kv.View, account uint32) iter.Seq2[AccountClaims, error] {
	low := kv.IDKey(kv.TableClaims, account)
	return kv.Records(v, low, kv.PrefixEnd(low), ParseClaims)
}

// UnreadOfOthers returns the bytes that other accounts have registered at an RSE and that may not exist, because no
// mover has read them (Claims.Unread).
func UnreadOfOthers(v kv.View, account, rse uint32) (uint64, error) {
	all, err := GetClaims(v, 0, rse)
	if err != nil || all.Unread == 0 {
		return 0, err
	}
	own, err := GetClaims(v, account, rse)
	return saturatingSubtract(all.Unread, own.Unread), err
}

func putClaims(tx kv.Writer, account, rse uint32, c Claims) {
	if c == (Claims{}) {
		tx.Delete(claimsKey(account, rse))
		return
	}
	b := append(make([]byte, 0, 1+4*binary.MaxVarintLen64), claimsFormat)
	for _, n := range [...]uint64{c.Unlocked, c.Unread, c.Stored, c.Reported} {
		b = binary.AppendUvarint(b, n)
	}
	tx.Put(claimsKey(account, rse), b)
}

// AddClaims adds n times claims to an account's totals of unlocked and unverified bytes at an RSE. n may be negative.
func (c *CounterChanges) AddClaims(account, rse uint32, claims Claims, n int64) {
	for _, holder := range [...]uint32{0, account} {
		at, found := slices.BinarySearchFunc(c.claims, holder, func(x AccountClaims, holder uint32) int {
			return cmp.Or(cmp.Compare(x.Account, holder), cmp.Compare(x.RSE, rse))
		})
		if !found {
			c.claims = slices.Insert(c.claims, at, AccountClaims{Account: holder, RSE: rse})
		}
		c.claims[at].add(claims, uint64(n))
	}
}

// add adds n times other. To subtract, pass a negative n converted to uint64: the arithmetic wraps around.
func (c *Claims) add(other Claims, n uint64) {
	c.Unlocked += n * other.Unlocked
	c.Unread += n * other.Unread
	c.Stored += n * other.Stored
}

func (c *CounterChanges) writeClaims(tx kv.Writer) error {
	for _, change := range c.claims {
		if change.Claims == (Claims{}) {
			continue
		}
		claims, err := GetClaims(tx, change.Account, change.RSE)
		if err != nil {
			return err
		}
		claims.add(change.Claims, 1)
		putClaims(tx, change.Account, change.RSE, claims)
	}
	return nil
}

// noteClaimsReported is called when an RSE's storage reports its free space. It saves the current total size of the
// unverified replicas there, whose files may not exist. Those that do exist are already reflected in the reported
// free space.
func noteClaimsReported(tx kv.Writer, rse uint32) error {
	claims, err := GetClaims(tx, 0, rse)
	if err == nil && claims.Reported != claims.Stored {
		claims.Reported = claims.Stored
		putClaims(tx, 0, rse, claims)
	}
	return err
}
