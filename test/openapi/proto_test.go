package openapi

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/dapple-catalogue/dapple/client"
)

const binaryList = "application/vnd.dapple.replicas+protobuf"

// newFile returns an empty message File, as protoc reads it from the published schema.
func newFile(t *testing.T) *dynamicpb.Message {
	t.Helper()
	if _, err := exec.LookPath("protoc"); err != nil {
		t.Skip("protoc is not installed")
	}
	compiled := filepath.Join(t.TempDir(), "replicas.pb")
	out, err := exec.CommandContext(t.Context(), "protoc", "-I../../docs/reference", "-o"+compiled, "replicas.proto").CombinedOutput()
	require.NoError(t, err, "%s", out)
	b, err := os.ReadFile(compiled)
	require.NoError(t, err)
	var set descriptorpb.FileDescriptorSet
	require.NoError(t, proto.Unmarshal(b, &set))
	schema, err := protodesc.NewFile(set.File[0], nil)
	require.NoError(t, err)
	return dynamicpb.NewMessage(schema.Messages().ByName("File"))
}

// requireComplete checks that a message has every field of the schema, and no other one. Of a list
// of messages, it checks the first. A map may be empty.
func requireComplete(t *testing.T, m protoreflect.Message) {
	t.Helper()
	require.Empty(t, m.GetUnknown(), m.Descriptor().Name())
	for i, fields := 0, m.Descriptor().Fields(); i < fields.Len(); i++ {
		field := fields.Get(i)
		require.True(t, m.Has(field) || field.IsMap(), field.FullName())
		switch {
		case field.Message() == nil, field.IsMap():
		case field.IsList():
			requireComplete(t, m.Get(field).List().Get(0).Message())
		default:
			requireComplete(t, m.Get(field).Message())
		}
	}
}

func TestTheServerFollowsTheProto(t *testing.T) {
	file, s := newFile(t), newSite(t)
	const sha256 = `"sha256": "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"`
	const f = `{"scope": "s", "name": "f", "bytes": 5, "adler32": "0cc737eb", "md5": "5d41402abc4b2a76b9719d911017c592", ` + sha256 + `}`
	// A file in an archive has client_extract. Its own replica, which has the version, has no protocol.
	s.call("POST", "/rses/BARE", "{}")
	s.call("POST", "/replicas", `{"rse": "BARE", "files": [`+f+`]}`)
	for _, availability := range []string{"WITHDRAWN", "AVAILABLE"} { // so the file outlives its rules
		s.call("POST", "/dids/s/f/meta/availability", `{"value": "`+availability+`"}`)
	}
	s.call("POST", "/replicas", `{"rse": "DISK", "files": [{"scope": "s", "name": "all.zip", "bytes": 9}]}`)
	s.call("POST", "/dids/s/all.zip/dids", `{"dids": [`+f+`]}`)
	s.call("POST", "/dids/s/ds", `{"type": "DATASET", "dids": [`+f+`]}`)
	s.call("POST", "/accountlimits/local/root/BARE", `{"bytes": -1}`)
	s.call("POST", "/rules", `{"dids": [{"scope": "s", "name": "f"}], "account": "root", "copies": 1, "rse_expression": "BARE", "lifetime": 3600}`)
	const query = `{"dids": [{"scope": "s", "name": "f"}], "versions": true, "times": true, "verdicts": true, "keepers": true, "resolve_parents": true}`
	_, b := s.call("POST", "/replicas/list", query, "Accept", binaryList)
	list := bytes.NewReader(b)
	require.NoError(t, protodelim.UnmarshalFrom(list, file))
	require.Zero(t, list.Len())
	requireComplete(t, file)

	var line struct{ Versions map[string]json.Number }
	_, b = s.call("POST", "/replicas/list", query)
	require.NoError(t, json.Unmarshal(b, &line))
	own := file.Get(file.Descriptor().Fields().ByName("replicas")).List().Get(0).Message()
	updated := own.Descriptor().Fields().ByName("updated_at")
	require.Equal(t, time.Now().Year()/100, time.UnixMicro(int64(own.Get(updated).Uint())).Year()/100, "microseconds")
	own.Clear(updated)
	keepers := file.Descriptor().Fields().ByName("keepers")
	require.Regexp(t, `"account": +"root",\s+"state": +"OK",\s+"copies": +1,\s+"rses": +\[\s+"BARE"`, protojson.Format(file.Get(keepers).Message().Interface()))
	file.Clear(keepers)
	require.JSONEq(t, `{"scope": "s", "name": "f", "bytes": "5", "adler32": "0cc737eb", "md5": "5d41402abc4b2a76b9719d911017c592", `+sha256+`,
		"replicas": [{"rse": "BARE", "state": "AVAILABLE", "verdict": "good", "version": "`+line.Versions["BARE"].String()+`"},
			{"rse": "DISK", "state": "AVAILABLE", "verdict": "good"}],
		"pfns": [{"url": "davs://se.example:443/d/s/all.zip?xrdcl.unzip=f", "rse": "DISK", "domain": "zip", "priority": 1, "clientExtract": true}],
		"parents": ["s:ds"]}`, protojson.Format(file))
}

func TestTheClientFollowsTheProto(t *testing.T) {
	file := newFile(t)
	require.NoError(t, protojson.Unmarshal([]byte(`{"scope": "s", "name": "f", "bytes": 5, "adler32": "a", "md5": "m", "sha256": "h", "parents": ["s:ds"],
		"replicas": [{"rse": "DISK", "state": "COPYING", "version": 7, "updated_at": 8, "verdict": "unvouched"}],
		"keepers": {"originals": {"DISK": "app"}, "outlives_rules": true,
			"rules": [{"id": "r", "account": "joe", "state": "OK", "copies": 2, "rses": ["DISK"], "trusted": true, "until": 1000000}]},
		"pfns": [{"url": "u", "rse": "DISK", "domain": "wan", "priority": 3, "client_extract": true}]}`), file))
	requireComplete(t, file)
	var list bytes.Buffer
	for range 2 {
		_, err := protodelim.MarshalTo(&list, file)
		require.NoError(t, err)
	}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", binaryList)
		_, _ = w.Write(list.Bytes())
	}))
	defer node.Close()
	api, err := client.New(client.Config{URLs: []string{node.URL}, Token: "t"})
	require.NoError(t, err)
	var got []client.Replicas
	for f, err := range api.ListReplicas(t.Context(), client.ReplicaQuery{Versions: true, Verdicts: true, Parents: true}) {
		require.NoError(t, err)
		got = append(got, f)
	}
	want := client.Replicas{
		Scope: "s", Name: "f", Bytes: 5, Adler32: "a", MD5: "m", SHA256: "h", Parents: []string{"s:ds"},
		States: map[string]string{"DISK": "COPYING"}, Versions: map[string]uint64{"DISK": 7}, RSEs: map[string][]string{"DISK": {"u"}},
		PFNs: map[string]client.PFN{"u": {RSE: "DISK", Domain: "wan", Priority: 3}}, Verdicts: map[string]client.Verdict{"DISK": client.VerdictUnvouched},
		Keepers: &client.Keepers{OutlivesRules: true, Originals: map[string]string{"DISK": "app"}, Rules: []client.KeepingRule{
			{ID: "r", Account: "joe", State: "OK", Copies: 2, RSEs: []string{"DISK"}, Trusted: true, Until: "Thu, 01 Jan 1970 00:00:01 UTC"},
		}},
	}
	require.Equal(t, []client.Replicas{want, want}, got)
}
