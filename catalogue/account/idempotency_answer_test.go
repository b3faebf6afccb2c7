package account

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
)

// keptAnswers returns how many answers are stored, and checks that each has one entry in the index
// by expiry.
func keptAnswers(t *testing.T, v kv.View) int {
	t.Helper()
	count := func(table byte) (n int) {
		require.NoError(t, v.Scan([]byte{table}, kv.PrefixEnd([]byte{table}), func([]byte, []byte) (bool, error) { n++; return true, nil }))
		return n
	}
	require.Equal(t, count(kv.TableAnswer), count(kv.TableAnswerExpiry))
	return count(kv.TableAnswer)
}

func TestAnswersAreFoundUntilTheyExpire(t *testing.T) {
	tx := accountStore()
	first := Answer{Fingerprint: []byte("f1"), Expires: 100, Result: []byte("r1")}
	require.NoError(t, PutAnswer(tx, "joe", []byte("k"), first))
	kept, found, err := FindAnswer(tx, "joe", []byte("k"), 99)
	require.NoError(t, err)
	require.True(t, found)
	require.Equal(t, first, kept)
	for _, other := range []struct {
		account, key string
		now          int64
	}{{"joe", "k", 100}, {"joe", "k2", 0}, {"ann", "k", 0}} {
		_, found, err = FindAnswer(tx, other.account, []byte(other.key), other.now)
		require.NoError(t, err)
		require.False(t, found, "%+v", other)
	}

	second := Answer{Fingerprint: []byte("f2"), Expires: 300}
	require.NoError(t, PutAnswer(tx, "joe", []byte("k"), second))
	require.Equal(t, 1, keptAnswers(t, tx), "a new answer replaces the expired one and its expiry")
	kept, found, err = FindAnswer(tx, "joe", []byte("k"), 100)
	require.NoError(t, err)
	require.True(t, found)
	require.Equal(t, second.Fingerprint, kept.Fingerprint)

	tx.Put(answerKey("joe", []byte("k")), []byte{answerFormat + 1})
	_, _, err = FindAnswer(tx, "joe", []byte("k"), 0)
	require.ErrorIs(t, err, kv.ErrRecord)
	require.ErrorIs(t, PutAnswer(tx, "joe", []byte("k"), second), kv.ErrRecord)
}

func TestExpiredAnswersAreForgottenAFewAtATime(t *testing.T) {
	tx := accountStore()
	const expired = 2*maxExpiredPerCommand + 1
	for i := range int64(expired) {
		require.NoError(t, PutAnswer(tx, "joe", []byte{byte(i)}, Answer{Expires: 10 + i}))
	}
	require.NoError(t, PutAnswer(tx, "joe", []byte("later"), Answer{Expires: 500}))
	from, left := int64(0), []int{}
	for from <= 100 {
		require.NoError(t, txtest.Faults(t, tx, func(tx changes.Tx) (err error) {
			_, err = ForgetAnswers(tx, from, 100)
			return err
		}))
		next, err := ForgetAnswers(tx, from, 100)
		require.NoError(t, err)
		require.Greater(t, next, from)
		from, left = next, append(left, keptAnswers(t, tx))
	}
	require.Equal(t, []int{6, 2, 1}, left)
	require.EqualValues(t, 500, from, "when the next answer expires")

	next, err := ForgetAnswers(nil, 500, 499) // needs no store
	require.NoError(t, err)
	require.EqualValues(t, 500, next)
	next, err = ForgetAnswers(tx, 500, 500)
	require.NoError(t, err)
	require.EqualValues(t, math.MaxInt64, next, "no answer is left")
	require.Zero(t, keptAnswers(t, tx))
}
