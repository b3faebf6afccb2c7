package operate

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// probeRoutes are for load balancers, monitoring and orchestrators. They need no token.
func (o *Operator) probeRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/ping", o.respondToPing).Public(),
		edge.Get("/healthz", probeLiveness).Public(),
		edge.Get("/readyz", o.probeReadiness).Public(),
		edge.Get("/metrics", o.showMetrics).Public(),
	}
}

// probeTime is the timeout of the probe and status endpoints. It is short because probes give up quickly.
const probeTime = 2 * time.Second

// probeTimeout returns the time limit of a health probe or status request: the base limit probeTime, plus the time
// that it takes to connect to a distant leader.
func (o *Operator) probeTimeout() time.Duration { return o.Cluster.TimeForLeader(probeTime) }

// respondToPing responds with the version, as Rucio's clients expect it.
func (o *Operator) respondToPing(req *edge.Request) {
	req.WriteJSON(http.StatusOK, map[string]string{"version": o.version})
}

// probeLiveness is the liveness probe. It always responds with 200.
func probeLiveness(req *edge.Request) {
	req.Write(http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
}

// probeReadiness is the readiness probe. If this node can serve, it responds with 200 and a line for each
// unreachable member. Otherwise it responds with 503 and the reason.
func (o *Operator) probeReadiness(req *edge.Request) {
	if req.Shared.Leaving() {
		req.Fail(command.Errorf(command.CodeNotReady, "not ready: the node is stopping"))
		return
	}
	ctx, cancel := context.WithTimeout(req.Context(), o.probeTimeout())
	defer cancel()
	missing, err := o.Cluster.ReadyWithout(ctx)
	if err == nil {
		err = req.Shared.CheckLevel()
	}
	if err != nil {
		req.Fail(command.Errorf(command.CodeNotReady, "not ready: %s", edge.WithoutAddresses(err.Error())))
		return
	}
	text := []byte("ready\n")
	for _, m := range missing {
		text = fmt.Appendf(text, "%s unreachable since %s (%s)\n",
			m.Name, m.Since.UTC().Format(rucio.TimeLayout), time.Since(m.Since).Round(time.Second))
	}
	req.Write(http.StatusOK, "text/plain; charset=utf-8", text)
}
