package storage

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// objectAt returns the replica of a PFN in a bucket of a test.
func objectAt(t *testing.T, s3 S3, path string) Replica {
	t.Helper()
	replicas, err := OpenReplicas(nil, WebAccess{})
	require.NoError(t, err)
	object, err := replicas.Find([]string{"s3" + strings.TrimPrefix(s3.Endpoint, "http") + path})
	require.NoError(t, err)
	return object
}

func TestObjects(t *testing.T) {
	testrun.Slow(t)
	s3 := fakeBucket(t)
	for name, content := range map[string]string{"empty": "", "small": "content", "in parts": strings.Repeat("content", 5<<20)} {
		t.Run(name, func(t *testing.T) {
			object := objectAt(t, s3, "/disk/rse/a b%20#?c/"+name)
			_, err := object.Open(t.Context(), true)
			require.ErrorIs(t, err, ErrMissing)
			require.NoError(t, object.Confirm(t.Context(), ErrMissing))
			require.NoError(t, object.Write(t.Context(), contentOf(content, true)))
			r, err := object.Open(t.Context(), true)
			require.NoError(t, err)
			got, err := io.ReadAll(r)
			require.NoError(t, err)
			require.NoError(t, r.Close())
			require.True(t, content == string(got))
			require.Error(t, object.Confirm(t.Context(), ErrMissing))
			require.NoError(t, object.Confirm(t.Context(), ErrDamaged))
			require.NoError(t, object.Delete(t.Context()))
			require.NoError(t, object.Delete(t.Context()), "missing is deleted")
			_, err = object.Open(t.Context(), true)
			require.ErrorIs(t, err, ErrMissing)
		})
	}
}

// brokenReader ends too early, as a connection does.
type brokenReader struct{ io.Reader }

func (r brokenReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// A source that breaks off leaves what was there.
func TestBrokenObjects(t *testing.T) {
	testrun.Slow(t)
	s3 := fakeBucket(t)
	for _, size := range []int{7, 17 << 20, 33 << 20} {
		object := objectAt(t, s3, "/disk/rse/f")
		require.NoError(t, object.Write(t.Context(), contentOf("good", true)))
		broken := contentOf(strings.Repeat("x", size), true)
		broken.Open = func() (io.ReadCloser, error) {
			return io.NopCloser(brokenReader{strings.NewReader(strings.Repeat("x", size-1))}), nil
		}
		require.Error(t, object.Write(t.Context(), broken))
		r, err := object.Open(t.Context(), true)
		require.NoError(t, err)
		got, err := io.ReadAll(r)
		require.NoError(t, err)
		require.Equal(t, "good", string(got))
	}
}

// S3 answers alike for an object and for its bucket if they are missing.
func TestObjectsWithoutABucket(t *testing.T) {
	s3 := fakeBucket(t)
	require.ErrorContains(t, objectAt(t, s3, "/none/f").Confirm(t.Context(), ErrMissing), "bucket does not exist")
	replicas, err := OpenReplicas(nil, WebAccess{})
	require.NoError(t, err)
	_, err = replicas.Find([]string{"s3://s3.example.org/f"})
	require.ErrorContains(t, err, "begins with the bucket")
	file, err := replicas.Find([]string{"s3://s3.example.org/disk/f", "https://s3.example.org/disk/f"})
	require.NoError(t, err)
	require.IsType(t, &webReplica{}, file, "no keys are needed")
}

// A part is read before it is sent: what goes out counts as progress, too.
func TestUploadsMakeProgress(t *testing.T) {
	testrun.Slow(t)
	s3 := fakeBucket(t)
	for name, size := range map[string]int{"one piece": 1 << 20, "parts": 33 << 20} {
		t.Run(name, func(t *testing.T) {
			content, sent := contentOf(strings.Repeat("x", size), true), 0
			content.Progress = func(n int64) error {
				require.Zero(t, n, "the bytes are counted when they are read")
				sent++
				return nil
			}
			require.NoError(t, objectAt(t, s3, "/disk/rse/f").Write(t.Context(), content))
			require.NotZero(t, sent)
		})
	}
}
