package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// A command that names no release does not say that it has removed the stored file.
func TestOldCommandDeletesNoReplicaInACataloguedFolder(t *testing.T) {
	ts := moverServer(t)
	ts.Do("POST", "/rses/ONE/attr/in_place", `{"value": true}`).Want(t, 201, "")
	const files = `"rse": "ONE", "files": [{"scope": "s", "name": "kept", "bytes": 5, "adler32": "00000005"}]`
	ts.Do("POST", "/replicas", "{"+files+"}").Want(t, 201, "")
	goAgent := apitest.Header("User-Agent", "Go-http-client/1.1")

	ts.Do("DELETE", "/replicas", "{"+files+"}", goAgent, apitest.Header("Idempotency-Key", "k1")).Want(t, 400, "ValueError")
	ts.Do("DELETE", "/replicas", "{"+files+"}", goAgent).Want(t, 200, "")
}

// A mover that names no release may take the file of a replica or of a trash entry for a dark one.
func TestOldMoverGetsNoQuarantinedFiles(t *testing.T) {
	ts := moverServer(t)
	ts.Do("POST", "/replicas/quarantine", `{"rse": "ONE", "replicas": [{"path": "/dark"}]}`).Want(t, 200, "")
	const all = "/replicas/quarantine?rse=ONE"
	old := apitest.Header("User-Agent", "Go-http-client/1.1")

	for _, due := range []string{all + "&older_than=2200-01-01", all + "&older_than=2200-01-01&keeps_last_copies=true"} {
		refusal := ts.Do("GET", due, "", old).Want(t, 400, "ValueError")
		require.Contains(t, refusal.Body.String(), "upgrade")

		for _, agent := range []string{"dapple-go/0.13.0", "curl/8.14.1", "rucio-clients/38.0.0", ""} {
			require.Len(t, ts.Do("GET", due, "", apitest.Header("User-Agent", agent)).Want(t, 200, "").Lines(t), 1, agent)
		}
	}
	require.Len(t, ts.Do("GET", all, "", old).Want(t, 200, "").Lines(t), 1)
}
