package httpapi

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func TestAClosedRSEHasTheLastPriority(t *testing.T) {
	ts := newQueryServer(t, false, kv.NewestFeatureLevel)
	pfn := func(rse string) string { return "https://" + rse + ":443/d/f" }
	for _, rse := range []string{"EU", "US"} {
		ts.Do("POST", "/rses/"+rse, `{"deterministic": false}`).Want(t, 201, "")
		protocol := fmt.Sprintf(`{"hostname": %q, "port": 443, "prefix": "/d", "impl": "x", "domains": {"wan": {"read": 1}}}`, rse)
		ts.Do("POST", "/rses/"+rse+"/protocols/https", protocol).Want(t, 201, "")
		file := fmt.Sprintf(`{"rse": %q, "files": [{"scope": "s", "name": "f", "bytes": 5, "pfn": %q}]}`, rse, pfn(rse))
		ts.Do("POST", "/replicas", file).Want(t, 201, "")
	}
	listed := func(method, target, body string) []string {
		return inOrder(ts.Do(method, target, body).Want(t, 200, "").Lines(t)[0])
	}

	for closed, open := range map[string]string{"EU": "US", "US": "EU"} {
		ts.Do("PUT", "/rses/"+closed, `{"availability_read": false}`).Want(t, 201, "")
		ts.Do("PUT", "/rses/"+open, `{"availability_read": true}`).Want(t, 201, "")

		want := []string{pfn(open), pfn(closed)}
		assert.Equal(t, want, listed("GET", "/replicas/s/f", ""))
		assert.Equal(t, want, listed("GET", "/replicas/s/f?sort=random", ""))
		assert.Equal(t, want[:1], listed("GET", "/replicas/s/f?limit=1", ""))
		assert.Equal(t, want, listed("POST", "/replicas/list", `{"dids": [{"scope": "s", "name": "f"}], "ignore_availability": true}`))
	}
}
