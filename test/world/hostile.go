package world

import (
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/test/mutation"
)

// hostile is an ordinary account that sends the broken requests of package mutation.
type hostile struct {
	*session
	rand   *rand.Rand
	source *mutation.Source
}

// The requests of package mutation often name this account and scope, and the RSEs and DIDs of hostileSetup.
const hostileName, hostilePassword = "joe", "long enough"

// hostileSetup is what root does for the hostile account.
func hostileSetup() []request {
	type object = map[string]any
	const account = "/accounts/" + hostileName
	f1 := object{"scope": hostileName, "name": "f1", "bytes": 1}
	return []request{
		post(account, object{"type": "USER", "email": "joe@example.org"}),
		post(account+"/identities", object{"identity": hostileName, "authtype": "USERPASS", "email": "", "password": hostilePassword}),
		post(account+"/scopes/"+hostileName, nil),
		post("/rses/DISK", object{}),
		post("/rses/TAPE", object{}),
		post("/accountlimits/local/"+hostileName+"/DISK", object{"bytes": 1 << 20}),
		post("/replicas", object{"rse": "DISK", "files": []any{f1}}),
		post("/dids/"+hostileName+"/set", object{"type": "DATASET"}),
	}
}

// run sends requests until stop is closed.
func (h *hostile) run(stop <-chan struct{}) {
	for n := 0; pass(stop, upTo(h.rand, 100*time.Millisecond)); n++ {
		m := h.world.anyMachine(h.rand)
		if n%20 == 0 {
			h.keepToken(m)
		}
		h.try(m, n)
	}
}

// keepToken logs in if the account has no token that works: a request may have revoked it.
func (h *hostile) keepToken(m *member) {
	a, err := h.send(m, request{method: http.MethodGet, path: "/accounts/" + hostileName})
	if err == nil && a.status == http.StatusUnauthorized {
		_ = h.logInAs(m, hostileName, hostileName, hostilePassword) // tried again later
	}
}

func (h *hostile) try(m *member, n int) {
	ctx, cancel := deadline(time.Second)
	defer cancel()
	conn, err := h.host.dial(ctx, m.httpAddress())
	if err != nil {
		return
	}
	faulty := m.watchDisk()
	status, fault := h.source.Send(conn, n, h.token)
	h.world.log.Info("hostile request", "number", n, "to", m.name, "status", status)
	// Under faults, an outcome may be unknown, and a request may be the one that finds damage.
	excused := status == http.StatusGatewayTimeout || faulty() && status == http.StatusInternalServerError
	if fault != nil && !excused {
		h.world.fail("hostile", "%s: %v", m.name, fault)
	}
}
