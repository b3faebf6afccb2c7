package client

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// oneFile has the scope s, a replica at A, a field of a later version, and the name f.
const oneFile = "\x13" + "\x0a\x01s" + "\x32\x06\x0a\x01A\x12\x01B" + "\x7d1234" + "\x12\x01f"

// readReplicas returns what the client makes of an answer.
func readReplicas(t *testing.T, body string) (files []Replicas, err error) {
	t.Helper()
	url, _ := newNode(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", typeReplicas)
		_, _ = io.WriteString(w, body)
	})
	for f, err := range newClient(t, Config{URLs: []string{url}, Token: "t"}).ListReplicas(t.Context(), ReplicaQuery{}) {
		if err != nil {
			return files, err
		}
		files = append(files, f)
	}
	return files, nil
}

func TestListOfReplicasThatIsCutOffIsAnError(t *testing.T) {
	files, err := readReplicas(t, oneFile+oneFile)
	require.NoError(t, err)
	require.Len(t, files, 2)
	require.Equal(t, []any{"s", "f", map[string]string{"A": "B"}}, []any{files[1].Scope, files[1].Name, files[1].States})
	for end := 1; end < len(oneFile); end++ {
		files, err := readReplicas(t, oneFile+oneFile[:end])
		require.ErrorIs(t, err, io.ErrUnexpectedEOF)
		require.Len(t, files, 1)
	}
	for _, malformed := range []string{"\xff\xff\xff\xff\x7f", "\x02\x0a\x05", "\x04\x32\x02\x0a\x05", "\x01\x00"} {
		_, err := readReplicas(t, malformed)
		require.ErrorIs(t, err, errMessage, "%q", malformed)
	}
}

func FuzzReplicaMessage(f *testing.F) {
	f.Add([]byte(oneFile[1:]))
	f.Fuzz(func(t *testing.T, message []byte) {
		file := Replicas{PFNs: map[string]PFN{}, RSEs: map[string][]string{}, States: map[string]string{}}
		if (&replicaReader{buffer: message, text: string(message)}).decodeFile(&file) == nil {
			require.Contains(t, string(message), file.Name)
		}
	})
}
