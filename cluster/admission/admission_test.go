package admission

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/transport"
)

var (
	open  = Security{Open: true}
	local = Security{}
	keyed = Security{Key: true}
	certs = Security{Certificates: true}
)

func TestJoin(t *testing.T) {
	const at, old = "new:1", "old:1"
	covers := func(addresses ...string) Proof { return Proof{Listed: true, Covers: addresses} }
	for name, c := range map[string]struct {
		by       Security
		proof    Proof
		token    bool
		replaces []string
		forming  bool
		uses     bool
		refusal  string
	}{
		"nothing is proved in an open cluster":     {by: open},
		"the first nodes without a key":            {by: local, forming: true},
		"a later node without a key":               {by: local, refusal: "needs a join token"},
		"a token without a key":                    {by: local, token: true, uses: true},
		"the first nodes with a key":               {by: keyed, forming: true},
		"a key alone":                              {by: keyed, refusal: "join token"},
		"a key and a token":                        {by: keyed, token: true, uses: true},
		"a listed certificate":                     {by: certs, proof: covers(at)},
		"a certificate that is not listed":         {by: certs, proof: Proof{Covers: []string{at}}, refusal: "--cluster-tls-names"},
		"the same with a token":                    {by: certs, proof: Proof{Covers: []string{at}}, token: true, uses: true},
		"a certificate for another host":           {by: certs, proof: covers(old), token: true, refusal: "not for new:1"},
		"in place of a node on another host":       {by: certs, proof: covers(at), replaces: []string{old}, refusal: "join token"},
		"in place of a node on a host that it had": {by: certs, proof: covers(at, old), replaces: []string{old}},
		"the first nodes with certificates":        {by: certs, forming: true, refusal: "not for new:1"},
	} {
		t.Run(name, func(t *testing.T) {
			uses, err := c.by.Join(Applicant{Name: "n", Address: at, HasToken: c.token, Proof: c.proof}, c.replaces, c.forming)
			require.Equal(t, c.uses, uses)
			if c.refusal == "" {
				require.Nil(t, err)
				return
			}
			require.ErrorContains(t, err, c.refusal)
		})
	}
}

func TestMove(t *testing.T) {
	const at = "new:1"
	here := []string{at}
	for name, c := range map[string]struct {
		by      Security
		proof   Proof
		token   bool
		uses    bool
		refusal string
	}{
		"nothing is proved in an open cluster": {by: open},
		"a member without a key":               {by: local, proof: Proof{Self: true}},
		"a stranger without a key":             {by: local, refusal: "join token"},
		"a member with a key":                  {by: keyed, proof: Proof{Self: true}},
		"a member with certificates":           {by: certs, proof: Proof{Self: true, Covers: here}},
		"whose certificate is for its old host": {
			by: certs, proof: Proof{Self: true, Covers: []string{"old:1"}}, token: true, refusal: "not for new:1",
		},
		"whose certificate does not name it": {by: certs, proof: Proof{Covers: here}, refusal: "dapple tls node n"},
		"the same with a token":              {by: certs, proof: Proof{Covers: here}, token: true, uses: true},
	} {
		t.Run(name, func(t *testing.T) {
			uses, err := c.by.Move(Applicant{Name: "n", Address: at, HasToken: c.token, Proof: c.proof})
			require.Equal(t, c.uses, uses)
			if c.refusal == "" {
				require.Nil(t, err)
				return
			}
			require.ErrorContains(t, err, c.refusal)
		})
	}
}

func TestSettings(t *testing.T) {
	here := map[string]string{"b": "1", "a": "", "c": "true", "new": "1"}
	require.Equal(t, []string{"a", "b"}, Differing(Digests(here), Digests(map[string]string{"a": "2", "b": "2", "c": "true", "old": "1"})))
	require.Empty(t, Differing(Digests(here), nil), "an earlier version")
	require.Equal(t, []string{"--b=1", "--c", "--new=1"}, Flags(here, nil, nil, false))
	require.Equal(t, []string{"--cluster-tls-cert=NAME.pem", "--cluster-tls-key=NAME-key.pem", "--cluster-tls-ca=/ca.pem", "--cluster-tls-names={node}.x"},
		Flags(nil, &transport.TLSFiles{CA: "/ca.pem", Names: []string{"{node}.x"}}, nil, false))
	require.Equal(t, []string{"--cluster-insecure"}, Flags(nil, nil, nil, true))
}
