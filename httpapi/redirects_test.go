package httpapi

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestRedirects(t *testing.T) {
	ts := moverServer(t)
	got := ts.Do("GET", "/redirect/s/f0", "").Want(t, 303, "")
	require.Contains(t, got.Header().Get("Location"), "https://ONE.example:443/x/")
	require.Contains(t, got.Header().Get("Link"), "</redirect/s/f0/metalink>")
	ts.Do("GET", "/redirect/s/f0?rse=ONE", "").Want(t, 303, "")
	ts.Do("GET", "/redirect/s/f0?rse=TWO", "").Want(t, 404, "ReplicaNotFound")
	ts.Do("GET", "/redirect/s/f0?schemes=root", "").Want(t, 404, "ReplicaNotFound")
	ts.Do("GET", "/redirect/s/none", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Do("GET", "/redirect/s/f0?select=unheard", "").Want(t, 404, "SortingAlgorithmNotSupported")
	require.Contains(t, ts.Do("GET", "/redirect/s/f0/metalink", "").Want(t, 200, "").Body.String(), "davs://ONE.example:443/x/")

	ts.Do("POST", "/dids/s/a.zip/dids", `{"dids": [{"scope": "s", "name": "inside", "bytes": 3}]}`).Want(t, 201, "")
	require.Contains(t, ts.Do("GET", "/redirect/s/inside/metalink", "").Want(t, 200, "").Body.String(), "?xrdcl.unzip=inside",
		"a file in an archive, as GET /replicas lists it")
	ts.Do("PUT", "/rses/ONE", `{"availability_read": false}`).Want(t, 201, "")
	require.Contains(t, ts.Do("GET", "/redirect/s/f0/metalink", "").Want(t, 200, "").Body.String(), "davs://ONE.example:443/x/")
	ts.Do("GET", "/redirect/s/f0", "").Want(t, 404, "ReplicaNotFound")
}

// The URLs sort alphabetically in the reverse of the order in which a client should try them.
func TestTheFirstURLIsAGoodOne(t *testing.T) {
	ts := didServer(t)
	best := []string{"https://e-disk", "https://d-tape", "https://c-suspect", "https://b-closed"}
	for _, address := range append([]string{"http://a-plain"}, best...) {
		scheme, host, _ := strings.Cut(address, "://")
		name := strings.ToUpper(host)
		ts.Do("POST", "/rses/"+name, `{"rse_type": "`+map[bool]string{true: "TAPE", false: "DISK"}[host == "d-tape"]+`"}`).Want(t, 201, "")
		ts.Do("POST", "/rses/"+name+"/protocols/"+scheme, `{"hostname": "`+host+`", "port": 443, "prefix": "/x", "impl": "rucio.rse.protocols.gfal.Default",
			"domains": {"wan": {"read": 1, "write": 1, "delete": 1}}}`).Want(t, 201, "")
		ts.Do("POST", "/replicas", `{"rse": "`+name+`", "files": [{"scope": "s", "name": "g", "bytes": 1}]}`).Want(t, 201, "")
	}
	ts.Do("POST", "/replicas/suspicious", `{"replicas": [{"scope": "s", "name": "g", "rse": "C-SUSPECT"}], "reason": "odd"}`).Want(t, 201, "")
	ts.Do("PUT", "/rses/B-CLOSED", `{"availability_read": false}`).Want(t, 201, "")
	address := regexp.MustCompile(`https?://[a-e]-[a-z]+`)
	listed := func(target string, options ...apitest.Option) []string {
		return address.FindAllString(ts.Do("GET", target, "", options...).Want(t, 200, "").Body.String(), -1)
	}
	redirected := func(query string) string {
		return address.FindString(ts.Do("GET", "/redirect/s/g"+query, "").Want(t, 303, "").Header().Get("Location"))
	}
	require.Equal(t, append([]string{"http://a-plain"}, best...), listed("/files/s?prefix=g&with=pfns"))
	require.Equal(t, append([]string{"http://a-plain"}, best...), listed("/redirect/s/g/metalink"))
	require.Equal(t, best, listed("/redirect/s/g/metalink?schemes=https&sort=random"))
	inRuciosList := listed("/replicas/s/g", apitest.Header("Accept", edge.TypeMetalink))
	last := len(inRuciosList) - 1
	require.IsIncreasing(t, inRuciosList[:last], "Rucio's lists keep their order, apart from a closed RSE")
	require.Equal(t, "https://b-closed", inRuciosList[last])
	require.Equal(t, "http://a-plain", redirected("?schemes=http,https"))
	for _, want := range best[:3] {
		require.Equal(t, want, redirected(""))
		ts.Do("DELETE", "/replicas", `{"rse": "`+strings.ToUpper(want[len("https://"):])+`", "files": [{"scope": "s", "name": "g"}]}`).Want(t, 200, "")
	}
	require.Equal(t, "http://a-plain", redirected(""))
}

func TestSampleDatasets(t *testing.T) {
	ts := moverServer(t)
	ts.Do("POST", "/dids/s/all", `{"type": "DATASET", "dids": [{"scope": "s", "name": "f0"}, {"scope": "s", "name": "f1"}]}`).Want(t, 201, "")
	sample := func(name, size string) string {
		return `{"input_scope": "s", "input_name": "all", "output_scope": "s", "output_name": "` + name + `", "nbfiles": ` + size + `}`
	}
	for name, size := range map[string]string{"one": "1", "both": `"5"`, "none": "0"} {
		ts.Do("POST", "/dids/sample", sample(name, size)).Want(t, 201, "")
		want := map[string]int{"one": 1, "both": 2, "none": 0}[name]
		require.Len(t, ts.Do("GET", "/dids/s/"+name+"/files", "").Want(t, 200, "").Lines(t), want)
	}
	ts.Do("POST", "/dids/sample", sample("one", "1")).Want(t, 409, "DataIdentifierAlreadyExists")
	ts.Do("POST", "/dids/sample", sample("two", `"x"`)).Want(t, 400, "ValueError")
	ts.Do("POST", "/dids/sample", sample("two", "null")).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/dids/sample", `{}`).Want(t, 400, "KeyError")
}
