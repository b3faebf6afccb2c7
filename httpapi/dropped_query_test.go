package httpapi

import (
	"crypto/md5"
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

// ignoredOnRegistering registers a file at STORE twice, and returns what both responses have ignored.
func (ts *testServer) ignoredOnRegistering(scope, name, pfn string) string {
	body := fileAtStore(scope, name, pfn)
	first := ts.Do("POST", "/replicas", body).Want(ts.T, 201, "").Raw(edge.HeaderIgnored)
	assert.Equal(ts.T, first, ts.Do("POST", "/replicas", body).Want(ts.T, 201, "").Raw(edge.HeaderIgnored), pfn)
	return first
}

func TestEveryRegistrationNamesADroppedQuery(t *testing.T) {
	ts := newQueryServer(t, false, kv.Level18)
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
		{"POST", "/replicas?on_error=report", files},
		{"POST", "/replicas?versions=true", files},
		{"POST", "/dids/s/set/dids", `{` + children + `}`},
		{"POST", "/dids/attachments", `[{"scope": "s", "name": "set", ` + children + `}]`},
		{"POST", "/dids/s/of-NAME", `{"type": "DATASET", ` + children + `}`},
		{"POST", "/dids/s/of-NAME", `{"type": "DATASET", ` + rule + `, ` + children + `}`},
		{"POST", "/dids", `[{"scope": "s", "name": "of-NAME", "type": "DATASET", ` + children + `}]`},
		{"POST", "/dirac/addfiles", `{"lfns": [{"lfn": "/vo/s/d/NAME", "rse": "STORE", "bytes": 5, "adler32": "0cc737eb", "pfn": "PFN"}]}`},
		{"PUT", "/replicas", update},
	} {
		for query, want := range map[string]string{"": "", "?X-Amz-Signature=0": "", "?versionId=v1": "pfn"} {
			name := fmt.Sprintf("f%d-%d", i, len(query))
			if route[0] == "PUT" {
				ts.ignoredOnRegistering("s", name, storeFolder+name)
			}

			fill := strings.NewReplacer("NAME", name, "PFN", storeFolder+name+query).Replace
			got := ts.Do(route[0], fill(route[1]), fill(route[2]))
			assert.Less(t, got.Code, 300, "%v: %s", route, got.Body)
			assert.Equal(t, want, got.Raw(edge.HeaderIgnored), "%v %s", route, query)
		}
	}
}

func TestOnlyASignatureIsDroppedSilently(t *testing.T) {
	ts := newQueryServer(t, false, kv.Level18)
	files := 0
	check := func(want string, queries ...string) {
		for _, query := range queries {
			files++
			name := fmt.Sprint("f", files)
			assert.Equal(t, want, ts.ignoredOnRegistering("s", name, storeFolder+name+"?"+query), query)
		}
	}

	check("", "", "x-amz-signature=0&",
		"X-Amz-Algorithm=a&X-Amz-Credential=c&X-Amz-Date=1&X-Amz-Expires=1&X-Amz-SignedHeaders=host&X-Amz-Signature=0&x-id=GetObject",
		"response-content-disposition=inline&X-Amz-Signature=0", "AWSAccessKeyId=me&Expires=1&Signature=0",
		"X-Goog-Algorithm=a&X-Goog-Signature=0", "GoogleAccessId=me&Expires=1&Signature=0", "temp_url_sig=0&temp_url_expires=1",
		"sp=r&st=1&se=2&spr=https&sv=2022-11-02&sr=b&sig=0", "Policy=p&Signature=0&Key-Pair-Id=K")
	check("pfn", "versionId=v1", "generation=1", "download", "se=2", "id=7&sig=1", signedVersion[1:], "X-Amz-Signature=0&versionId=v1",
		"X-Amz-Signature=0&partNumber=2", "generation=1&X-Goog-Signature=0", "sv=1&sig=0&snapshot=1", "sv=1&sig=0&versionid=1",
		"token=0", "alt=media&token=0", "SFN=/other")
}

func TestAKeptQueryIsNotNamed(t *testing.T) {
	ts := newQueryServer(t, false, kv.Level14)
	assert.Empty(t, ts.ignoredOnRegistering("p", "old", storeFolder+"old"+signedVersion))

	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level18})
	assert.Empty(t, ts.ignoredOnRegistering("p", "old", storeFolder+"old"+signedVersion))
	assert.Empty(t, ts.ignoredOnRegistering("p", "literal", storeFolder+"literal?versionId=v1"))
	assert.Empty(t, ts.ignoredOnRegistering("p", "saved"+signedVersion, storeFolder+"saved"+signedVersion))
	assert.Empty(t, ts.ignoredOnRegistering("p", "why?not", storeFolder+"why?not?X-Amz-Signature=0"))
	assert.Equal(t, "pfn", ts.ignoredOnRegistering("p", "new", storeFolder+"new"+signedVersion))

	const srm = "srm://store.example:80/srm/managerv2?SFN=/d/"
	assert.Empty(t, ts.ignoredOnRegistering("s", "tape", srm+"tape"))
	assert.Empty(t, ts.ignoredOnRegistering("s", "signed", srm+"signed?X-Amz-Signature=0"))
	assert.Equal(t, "pfn", ts.ignoredOnRegistering("s", "version", srm+"version?versionId=v1"))

	move := `{"rse": "STORE", "files": [{"scope": "s", "name": "tape", "state": "A", "path": "/a?v=1", "pfn": "` + storeFolder + `a?v=1"}]}`
	assert.Empty(t, ts.Do("PUT", "/replicas", move).Want(t, 200, "").Raw(edge.HeaderIgnored))
	assert.Empty(t, ts.Do("PUT", "/replicas", fileAtStore("s", "tape", storeFolder+"a?v=1")).Want(t, 200, "").Raw(edge.HeaderIgnored))
}

func TestDeterministicRSENamesADroppedQuery(t *testing.T) {
	ts := newQueryServer(t, true, kv.Level18)
	pfn := func(scope, name string) string {
		hash := md5.Sum([]byte(scope + ":" + name))
		return fmt.Sprintf("http://store.example:80/d/%s/%02x/%02x/%s", scope, hash[0], hash[1], name)
	}

	assert.Equal(t, "pfn", ts.ignoredOnRegistering("s", "version", pfn("s", "version")+signedVersion))
	assert.Empty(t, ts.ignoredOnRegistering("s", "signed", pfn("s", "signed")+"?X-Amz-Signature=0"))
	assert.Empty(t, ts.ignoredOnRegistering("p", "why?not", pfn("p", "why?not")))
	assert.Empty(t, ts.ignoredOnRegistering("p", "saved"+signedVersion, pfn("p", "saved"+signedVersion)))
}

func TestARefusedItemDropsNoQuery(t *testing.T) {
	ts := newQueryServer(t, false, kv.Level18)
	const body = `{"rse": "STORE", "files": [{"scope": "s", "name": "a", "bytes": 5, "pfn": "https://other.example/a?versionId=v1"},
		{"scope": "s", "name": "b", "bytes": 5, "pfn": "` + storeFolder + `b%s"}]}`

	for query, want := range map[string]string{"": "", "?versionId=v1": "pfn"} {
		got := ts.Do("POST", "/replicas?on_error=report", fmt.Sprintf(body, query)).Want(t, 207, "")
		require.Equal(t, want, got.Raw(edge.HeaderIgnored))
	}
}
