package account

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Answer is the stored response to a request with an idempotency key. A repeated request gets the same response.
type Answer struct {
	// Fingerprint identifies the content of the request. It detects a different request that reuses the
	// idempotency key.
	Fingerprint []byte
	// Expires is the log time, in microseconds, from which the stored response may be deleted.
	Expires int64
	// Result is the encoded response. Only the caller of PutAnswer knows the encoding.
	Result []byte
}

// maxExpiredPerCommand is the maximum number of expired responses (Answer) that one command deletes. It is more
// than a command stores, so expired responses do not pile up.
const maxExpiredPerCommand = 4

const answerFormat = 1

// FindAnswer returns the stored response to an account's request with an idempotency key. It returns false if
// there is none, or if it has expired at the log time now.
func FindAnswer(v kv.View, account string, key []byte, now int64) (Answer, bool, error) {
	place := answerKey(account, key)
	b, found, err := v.Get(place)
	if err != nil || !found {
		return Answer{}, false, err
	}
	if b, err = kv.CompleteLong(v, place, b); err != nil {
		return Answer{}, false, err
	}
	a, err := ParseAnswer(b)
	if err != nil {
		return Answer{}, false, fmt.Errorf("answer to a request of %s: %w", account, err)
	}
	return a, a.Expires > now, nil
}

// PutAnswer stores the response to an account's request with an idempotency key. It replaces an expired
// response with the same key.
func PutAnswer(tx changes.Tx, account string, key []byte, a Answer) error {
	place := answerKey(account, key)
	b, found, err := tx.Get(place)
	if err != nil {
		return err
	}
	if found {
		old, err := ParseAnswer(b)
		if err != nil {
			return fmt.Errorf("answer to a request of %s: %w", account, err)
		}
		tx.Delete(OnceExpiryKey(old.Expires, place))
	}
	tx.Put(OnceExpiryKey(a.Expires, place), nil)
	return kv.PutLong(tx, place, AppendAnswer(nil, a))
}

// ForgetAnswers deletes a few expired responses to requests with an idempotency key. from is a lower bound on the expiry times
// of all stored responses, and the result is the new bound. If from is later than now, ForgetAnswers reads nothing.
func ForgetAnswers(tx changes.Tx, from, now int64) (int64, error) {
	if from > now {
		return from, nil
	}
	var expired [][]byte
	err := tx.Scan(answerExpiryPrefix(from), answerExpiryPrefix(now+1), func(key, _ []byte) (bool, error) {
		expired = append(expired, bytes.Clone(key))
		return len(expired) < maxExpiredPerCommand, nil
	})
	if err != nil {
		return from, err
	}
	for _, key := range expired {
		at, rest, err := kv.ParseNumber(key[1:])
		if err != nil {
			return from, err
		}
		from = int64(at)
		if err := kv.DeleteLong(tx, append([]byte{kv.TableAnswer}, rest...)); err != nil {
			return from, err
		}
		tx.Delete(key)
	}
	if len(expired) < maxExpiredPerCommand {
		return nextExpiry(tx, now+1)
	}
	return from, nil
}

// nextExpiry returns the earliest expiry time of a stored response that is at least from, or math.MaxInt64 if there is none.
func nextExpiry(v kv.View, from int64) (next int64, err error) {
	next = math.MaxInt64
	err = v.Scan(answerExpiryPrefix(from), kv.PrefixEnd([]byte{kv.TableAnswerExpiry}), func(key, _ []byte) (bool, error) {
		at, _, err := kv.ParseNumber(key[1:])
		next = int64(at)
		return false, err
	})
	return next, err
}

// AppendAnswer encodes the stored response to a request with an idempotency key, and appends it to b.
func AppendAnswer(b []byte, a Answer) []byte {
	b = append(b, answerFormat)
	b = kv.AppendString(b, string(a.Fingerprint))
	b = binary.AppendVarint(b, a.Expires)
	return append(b, a.Result...)
}

// ParseAnswer decodes the stored response to a request with an idempotency key. The result does not alias b.
func ParseAnswer(b []byte) (Answer, error) {
	r := kv.NewRecordReader(b, answerFormat)
	a := Answer{Fingerprint: bytes.Clone(r.Take(r.Uvarint())), Expires: r.Varint()}
	a.Result = bytes.Clone(r.TakeRest())
	return a, r.Err()
}

func answerKey(account string, key []byte) []byte {
	return append(kv.TextKey0(kv.TableAnswer, account), key...)
}

// OnceExpiryKey returns the key that orders the stored response to a request with an idempotency key by its expiry time
// in microseconds. answer is the key of that response.
func OnceExpiryKey(at int64, answer []byte) []byte {
	return append(answerExpiryPrefix(at), answer[1:]...)
}

func answerExpiryPrefix(at int64) []byte {
	return kv.AppendNumber([]byte{kv.TableAnswerExpiry}, uint64(max(at, 0)))
}
