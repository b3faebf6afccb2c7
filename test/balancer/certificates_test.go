package balancer

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// nameStub responds with a text.
func nameStub(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) }
}

// n1 has a certificate of another authority, and n2 has the certificate of n3. So only n3 may get requests.
func TestBalancersVerifyTheNodes(t *testing.T) {
	testbalancer.Need(t)
	t.Parallel()
	own, foreign := threeCertificates(t), threeCertificates(t)
	nodes := testbalancer.Nodes{CA: own[0].CA}
	for i, files := range []testcert.Files{foreign[0], own[2], own[2]} {
		nodes.Addresses = append(nodes.Addresses, startStub(t, files, nameStub(fmt.Sprint("n", i+1))))
	}

	for _, name := range testbalancer.Names {
		t.Run(name, func(t *testing.T) {
			c := plainCaller(t, name, nodes, "")
			for range 6 {
				require.Equal(t, "n3", c.want(t, 200, "GET /rses", ""))
			}
		})
	}
}

func TestRouterVerifiesTheNodesOfEachScope(t *testing.T) {
	needNJS(t)
	own, foreign := testbalancer.Certificates(t, "data1")[0], testbalancer.Certificates(t, "mc1")[0]
	data := startStub(t, own, nameStub("data"))

	for _, wrong := range []testcert.Files{own, foreign} {
		both := startRouter(t, data, startStub(t, wrong, nameStub("mc")), own.CA, "")
		require.Equal(t, "data", both.want(t, 200, "GET /dids/data26/set", ""))
		both.want(t, 502, "GET /dids/mc26/set", "")
	}
}
