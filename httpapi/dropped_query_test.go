package httpapi

import (
	"crypto/md5"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

const signedVersion = "?versionId=v1&X-Amz-Signature=0"

// newQueryServer is newURLServer at a feature level, with protocols for writing and for SRM.
func newQueryServer(t *testing.T, deterministic bool, level uint32) *testServer {
	ts := newURLServer(t, deterministic)
	if level > kv.Level14 {
		ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: level})
	}

	const protocol = `{"hostname": "store.example", "port": 80, "prefix": "/d", "impl": "x", "domains": {"wan": {"write": 1}}%s}`
	ts.Do("POST", "/rses/STORE/protocols/http", fmt.Sprintf(protocol, "")).Want(t, 201, "")
	service := `, "extended_attributes": {"web_service_path": "/srm/managerv2?SFN=", "space_token": "T"}`
	ts.Do("POST", "/rses/STORE/protocols/srm", fmt.Sprintf(protocol, service)).Want(t, 201, "")
	return ts
}

// statusOfRegistering registers a file at STORE twice, and returns the status of both responses.
func (ts *testServer) statusOfRegistering(scope, name, pfn string) int {
	body := fileAtStore(scope, name, pfn)
	first := ts.Do("POST", "/replicas", body).Code
	assert.Equal(ts.T, first, ts.Do("POST", "/replicas", body).Code, pfn)
	return first
}

func TestEveryRegistrationRefusesADroppedQuery(t *testing.T) {
	ts := newQueryServer(t, false, kv.PreviousFeatureLevel)
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "vo", Account: "root"})
	ts.Command(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "STORE", Key: "ANY", Value: "true"})
	ts.Do("POST", "/accounts/root/limits/local/STORE", `{"bytes": -1}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/set", `{"type": "DATASET"}`).Want(t, 201, "")

	const (
		file     = `{"scope": "s", "name": "NAME", "bytes": 5, "pfn": "PFN"}`
		files    = `{"rse": "STORE", "files": [` + file + `]}`
		children = `"rse": "STORE", "dids": [` + file + `]`
		rule     = `"rules": [{"account": "root", "copies": 1, "rse_expression": "STORE"}]`
		update   = `{"rse": "STORE", "files": [{"scope": "s", "name": "NAME", "state": "A", "pfn": "PFN"}]}`
	)
	for i, route := range [][3]string{
		{"POST", "/replicas", files},
		{"POST", "/replicas?versions=true", files},
		{"POST", "/dids/s/set/dids", `{` + children + `}`},
		{"POST", "/dids/attachments", `[{"scope": "s", "name": "set", ` + children + `}]`},
		{"POST", "/dids/s/of-NAME", `{"type": "DATASET", ` + children + `}`},
		{"POST", "/dids/s/of-NAME", `{"type": "DATASET", ` + rule + `, ` + children + `}`},
		{"POST", "/dids", `[{"scope": "s", "name": "of-NAME", "type": "DATASET", ` + children + `}]`},
		{"POST", "/dirac/addfiles", `{"lfns": [{"lfn": "/vo/s/d/NAME", "rse": "STORE", "bytes": 5, "adler32": "0cc737eb", "pfn": "PFN"}]}`},
		{"PUT", "/replicas", update},
	} {
		for query, isRefused := range map[string]bool{"": false, "?X-Amz-Signature=0": false, "?versionId=v1": true} {
			name := fmt.Sprintf("f%d-%d", i, len(query))
			if route[0] == "PUT" {
				require.Equal(t, 201, ts.statusOfRegistering("s", name, storeFolder+name))
			}

			fill := strings.NewReplacer("NAME", name, "PFN", storeFolder+name+query).Replace
			before := ts.Store.AppliedIndex()
			got := ts.Do(route[0], fill(route[1]), fill(route[2]))
			if isRefused {
				assert.Contains(t, got.Want(t, 400, "InvalidPath").Body.String(), "has a query", route)
				assert.Equal(t, before, ts.Store.AppliedIndex(), route)
				continue
			}
			assert.Less(t, got.Code, 300, "%v: %s", route, got.Body)
			assert.Empty(t, got.Raw(edge.HeaderIgnored), "%v %s", route, query)
		}
	}
}

func TestAKeptQueryIsNotRefused(t *testing.T) {
	ts := newQueryServer(t, false, kv.Level14)
	ts.Command(command.TypeAddReplicas, &command.AddReplicas{Rse: "STORE", Files: []*command.NewFile{
		{Scope: "p", Name: "old", Bytes: 5, Pfn: storeFolder + "old" + signedVersion},
	}})
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.NewestFeatureLevel})

	assert.Equal(t, 201, ts.statusOfRegistering("p", "old", storeFolder+"old"+signedVersion))
	assert.Equal(t, 201, ts.statusOfRegistering("p", "literal", storeFolder+"literal?versionId=v1"))
	assert.Equal(t, 201, ts.statusOfRegistering("p", "saved"+signedVersion, storeFolder+"saved"+signedVersion))
	assert.Equal(t, 201, ts.statusOfRegistering("p", "why?not", storeFolder+"why?not?X-Amz-Signature=0"))
	assert.Equal(t, 400, ts.statusOfRegistering("p", "new", storeFolder+"new"+signedVersion))

	const srm = "srm://store.example:80/srm/managerv2?SFN=/d/"
	assert.Equal(t, 201, ts.statusOfRegistering("s", "tape", srm+"tape"))
	assert.Equal(t, 201, ts.statusOfRegistering("s", "signed", srm+"signed?X-Amz-Signature=0"))
	assert.Equal(t, 400, ts.statusOfRegistering("s", "version", srm+"version?versionId=v1"))

	move := `{"rse": "STORE", "files": [{"scope": "s", "name": "tape", "state": "A", "path": "/a?v=1", "pfn": "` + storeFolder + `a?v=1"}]}`
	ts.Do("PUT", "/replicas", move).Want(t, 200, "")
	ts.Do("PUT", "/replicas", fileAtStore("s", "tape", storeFolder+"a?v=1")).Want(t, 200, "")
	assert.Equal(t, 201, ts.statusOfRegistering("s", "tape", storeFolder+"a?v=1"))
	assert.Equal(t, 400, ts.statusOfRegistering("s", "tape", storeFolder+"a?v=2"))
}

func TestDeterministicRSERefusesADroppedQuery(t *testing.T) {
	ts := newQueryServer(t, true, kv.NewestFeatureLevel)
	pfn := func(scope, name string) string { return "http://store.example:80/d/" + hashedPath(scope, name) }

	assert.Equal(t, 400, ts.statusOfRegistering("s", "version", pfn("s", "version")+signedVersion))
	assert.Equal(t, 201, ts.statusOfRegistering("s", "signed", pfn("s", "signed")+"?X-Amz-Signature=0"))
	assert.Equal(t, 201, ts.statusOfRegistering("p", "why?not", pfn("p", "why?not")))
	assert.Equal(t, 201, ts.statusOfRegistering("p", "saved"+signedVersion, pfn("p", "saved"+signedVersion)))
}

func hashedPath(scope, name string) string {
	hash := md5.Sum([]byte(scope + ":" + name))
	return fmt.Sprintf("%s/%02x/%02x/%s", scope, hash[0], hash[1], name)
}

// statusesOf returns the status of each item of a report.
func statusesOf(t *testing.T, report []byte) (statuses []int) {
	var items []struct{ Status int }
	require.NoError(t, json.Unmarshal(report, &items))
	for _, item := range items {
		statuses = append(statuses, item.Status)
	}
	return statuses
}

func TestAReportRefusesOnlyTheItemWithAQuery(t *testing.T) {
	ts := newQueryServer(t, false, kv.NewestFeatureLevel)
	require.Equal(t, 201, ts.statusOfRegistering("s", "known", storeFolder+"known"))

	const secret = "a?versionId=v1&X-Amz-Signature=SECRET"
	got := ts.Do("POST", "/replicas?on_error=report", `{"rse": "STORE", "files": [
		{"scope": "s", "name": "a", "bytes": 5, "pfn": "`+storeFolder+secret+`"},
		{"scope": "s", "name": "known", "bytes": 6, "pfn": "`+storeFolder+`known"},
		{"scope": "s", "name": "b", "bytes": 5, "pfn": "`+storeFolder+`b"}]}`).Want(t, 207, "")
	assert.Equal(t, []int{400, 409, 201}, statusesOf(t, got.Body.Bytes()))
	assert.NotContains(t, got.Body.String(), "SECRET")

	alone := ts.Do("POST", "/replicas?on_error=report", fileAtStore("s", "a", storeFolder+secret)).Want(t, 207, "")
	assert.Equal(t, []int{400}, statusesOf(t, alone.Body.Bytes()))
	ts.Do("GET", "/replicas/s/a", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Do("GET", "/replicas/s/b", "").Want(t, 200, "")
}
