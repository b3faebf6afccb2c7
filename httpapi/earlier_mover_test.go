package httpapi

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// A mover up to 0.9.0 asks for a trash entry for each quarantined file, even if the file is the outdated copy of another entry.
func TestQuarantinedFileOfATrashEntryGetsNoSecondEntry(t *testing.T) {
	ts := moverServer(t)
	for _, rse := range []string{"ONE", "TWO"} {
		ts.Do("POST", "/replicas", `{"rse": "`+rse+`", "files": [{"scope": "s", "name": "out", "bytes": 5, "adler32": "00000005"}]}`).Want(t, 201, "")
	}
	file := ts.Do("GET", "/replicas/s/out?versions=true", "").Want(t, 200, "").Body.String()
	version := regexp.MustCompile(`"versions": \{"ONE": (\d+)`).FindStringSubmatch(file)[1]
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "out", "bytes": 6, "adler32": "00000006", "replace": true,
		"if_version": `+version+`}]}`).Want(t, 201, "")
	entry := ts.Do("GET", "/trash", "").Want(t, 200, "").Value(t).(map[string]any)
	require.Equal(t, "TWO", entry["rse"])

	ts.Do("POST", "/replicas/quarantine", fmt.Sprintf(`{"rse": "TWO", "replicas": [{"path": %q}]}`, entry["path"])).Want(t, 200, "")
	refusal := ts.Do("POST", "/trash/add", fmt.Sprintf(`{"rse": "TWO", "path": %q, "bytes": 5, "mover_time": 1}`, entry["path"]))
	require.Contains(t, fmt.Sprint(refusal.Value(t)), "a trash entry has this file")
	require.Equal(t, entry, ts.Do("GET", "/trash", "").Want(t, 200, "").Value(t))
}
