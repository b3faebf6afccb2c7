package kv

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

var errOverLimit = errors.New("the command has exceeded a limit")

// overLimit reads as the state machine does in a command that has exceeded a limit.
type overLimit struct{ View }

func (v overLimit) Get(key []byte) ([]byte, bool, error) {
	value, found, err := v.View.Get(key)
	return value, found, errors.Join(err, errOverLimit)
}

func TestQuestionForLaterLevelDoesNotEndCommand(t *testing.T) {
	tx := NewMemStore()
	PutFeatureLevel(tx, Level10)

	isReached, err := Reached(overLimit{tx}, Level20)
	require.NoError(t, err)
	require.False(t, isReached)

	_, err = Reached(overLimit{tx}, Level10)
	require.ErrorIs(t, err, errOverLimit)
}
