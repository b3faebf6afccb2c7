package storage

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestObjectInABucketIsNoLink(t *testing.T) {
	require.False(t, MayBeLink(objectAt(t, fakeBucket(t), "/disk/file")))
}
