package storage

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

func TestTreeTellsTheSizeOfAFile(t *testing.T) {
	folder, web, s3 := t.TempDir(), teststorage.Start(t, teststorage.Apache()).URL, fakeBucket(t)
	for location, prefix := range map[string]string{
		"file://" + folder: "file://" + folder, web + "/d": web + "/d", "s3://disk/d": "s3" + strings.TrimPrefix(s3.Endpoint, "http") + "/disk/d",
	} {
		put(t, finder(t, prefix, WebAccess{}, folder)("sub/a b"), "content")
		tree, err := OpenTree(location, Access{S3: s3})
		require.NoError(t, err)
		size, err := tree.Size(t.Context(), "sub/a b")
		require.NoError(t, err, location)
		require.EqualValues(t, len("content"), size, location)
		_, err = tree.Size(t.Context(), "sub/none")
		require.True(t, errors.Is(err, ErrMissing) || errors.Is(err, fs.ErrNotExist), "%s: %v", location, err)
	}
}
