package account

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// A join token is an administrator's permission for one node to join the cluster. The state
// contains only its digest.

const (
	// MaxJoinTokenLifetime is the maximum lifetime of a join token.
	MaxJoinTokenLifetime = 24 * time.Hour
	// maxJoinTokens is the maximum number of join tokens that have not expired, used ones included.
	maxJoinTokens = 1000

	// JoinTokenDigestLen is the length of the digest of a join token in bytes.
	JoinTokenDigestLen = 32
	joinTokenFormat    = 1
	maxServerID        = 255
)

// JoinToken is the stored record of a token that lets one node join the cluster. It does not contain the token itself.
type JoinToken struct {
	// expires is the time at which the token expires, on the clock of the Raft log.
	expires int64
	server  string // ID of the server that has joined with the token, or "" if it is unused
}

func joinTokenKey(digest []byte) []byte {
	return append(kv.TableKey(kv.TableJoinToken, len(digest)), digest...)
}

func appendJoinToken(b []byte, t JoinToken) []byte {
	return kv.AppendString(binary.AppendVarint(append(b, joinTokenFormat), t.expires), t.server)
}

// ParseJoinToken decodes the record of a join token.
func ParseJoinToken(b []byte) (JoinToken, error) {
	r := kv.NewRecordReader(b, joinTokenFormat)
	t := JoinToken{expires: r.Varint(), server: r.Text()}
	return t, kv.RecordError(r.Done(), "join token", "")
}

// AddJoinToken executes command.AddJoinToken: it stores the digest of a join token and deletes expired ones.
func AddJoinToken(tx changes.Tx, at kv.Stamp, c *command.AddJoinToken) ([]byte, error) {
	lifetime := time.Duration(c.Lifetime) * time.Second
	if len(c.Digest) != JoinTokenDigestLen || lifetime <= 0 || lifetime > MaxJoinTokenLifetime {
		return nil, command.Errorf(command.CodeInvalidValue, "a join token is good for 1s to %s", MaxJoinTokenLifetime)
	}
	if err := Authorize(tx, at.Issuer, ActionAddJoinToken); err != nil {
		return nil, err
	}
	if _, found, err := tx.Get(joinTokenKey(c.Digest)); err != nil {
		return nil, err
	} else if found {
		return nil, command.Errorf(command.CodeInvalidValue, "the join token exists already")
	}
	expired, good, err := scanJoinTokens(tx, at.Time)
	if err != nil {
		return nil, err
	}
	if good >= maxJoinTokens {
		return nil, command.Errorf(command.CodeInvalidValue, "there are %d join tokens that have not expired; make another when one has", good)
	}
	for _, key := range expired {
		tx.Delete(key)
	}
	tx.Put(joinTokenKey(c.Digest), appendJoinToken(nil, JoinToken{expires: at.Time + lifetime.Microseconds()}))
	return nil, nil
}

// HasJoinTokens reports whether a join token, used or not, has not expired at a log time.
func HasJoinTokens(v kv.View, now int64) (bool, error) {
	_, good, err := scanJoinTokens(v, now)
	return good > 0, err
}

func scanJoinTokens(v kv.View, now int64) (expired [][]byte, good int, err error) {
	low := []byte{kv.TableJoinToken}
	err = v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		t, err := ParseJoinToken(value)
		if err == nil && t.expires < now {
			expired = append(expired, slices.Clone(key))
		} else {
			good++
		}
		return true, err
	})
	return expired, good, err
}

// UseJoinToken executes command.UseJoinToken: it admits a server with a token. The same server may use the
// token again, because it may have missed the response. Only the cluster itself proposes this command.
func UseJoinToken(tx changes.Tx, at kv.Stamp, c *command.UseJoinToken) ([]byte, error) {
	if at.Issuer != "" {
		return nil, command.Errorf(command.CodeAccessDenied, "join tokens are used by the cluster itself, not by %s", at.Issuer)
	}
	if c.ServerId == "" || len(c.ServerId) > maxServerID || !names.IsPlainText(c.ServerId) {
		return nil, command.Errorf(command.CodeInvalidObject, "no server has such an id")
	}
	t, err := loadValidJoinToken(tx, c.Digest, c.ServerId, at.Time)
	if err != nil {
		return nil, err
	}
	t.server = c.ServerId
	tx.Put(joinTokenKey(c.Digest), appendJoinToken(nil, t))
	return nil, nil
}

// CheckJoinToken returns the reason why the token with a digest does not admit a server at a log time, or nil.
func CheckJoinToken(v kv.View, digest []byte, serverID string, now int64) error {
	_, err := loadValidJoinToken(v, digest, serverID, now)
	return err
}

func loadValidJoinToken(v kv.View, digest []byte, serverID string, now int64) (JoinToken, error) {
	b, found, err := v.Get(joinTokenKey(digest))
	if err != nil {
		return JoinToken{}, err
	}
	if !found {
		return JoinToken{}, command.Errorf(command.CodeAccessDenied, "the join token is unknown: make one with 'dapple join-token'")
	}
	t, err := ParseJoinToken(bytes.Clone(b))
	switch {
	case err != nil:
		return t, err
	case t.expires < now:
		return t, command.Errorf(command.CodeAccessDenied, "the join token has expired: make another one")
	case t.server != "" && t.server != serverID:
		return t, command.Errorf(command.CodeAccessDenied, "the join token has been used by another node: make another one")
	}
	return t, nil
}
