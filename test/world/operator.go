package world

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// operator looks at the cluster and changes it. Only the goroutine that makes the faults uses it.
type operator struct{ *session }

// ask sends a request, and gives up after a second and a few round trips and syncs, so that the faults go on.
func (o operator) ask(m *member, r request) (*answer, error) {
	ctx, cancel := deadline(time.Second + o.world.slack()/4)
	defer cancel()
	return o.sendWithin(ctx, m, r)
}

// status returns what a node knows of its cluster, or nothing if it does not answer.
func (o operator) status(m *member) (status client.ClusterStatus) {
	a, err := o.ask(m, request{method: http.MethodGet, path: "/cluster/status"})
	if outcomeOf(a, err) != done || json.Unmarshal(a.body, &status) != nil {
		return client.ClusterStatus{}
	}
	return status
}

// leaderKnownTo returns the member that leads as far as a node knows, or nil.
func (o operator) leaderKnownTo(m *member) *member {
	if m.boot == nil {
		return nil
	}
	status := o.status(m)
	for _, leader := range o.world.members {
		if status.Leader != nil && status.Leader.HTTP == "http://"+leader.httpAddress() {
			return leader
		}
	}
	return nil
}

// caughtUp reports whether a node answers a default read.
func (o operator) caughtUp(m *member) bool {
	return outcomeOf(o.ask(m, readRequest(0))) == done
}
