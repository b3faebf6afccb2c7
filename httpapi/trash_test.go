package httpapi

import (
	"fmt"
	"testing"
	"time"
)

func TestTrashRoutesRefuseBadRequests(t *testing.T) {
	ts := didServer(t)
	ts.Do("POST", "/trash/lease", `{}`).Want(t, 400, "KeyError")
	ts.Do("POST", "/trash/add", `{"rse": "NONE", "path": "/dark", "bytes": 10, "mover_time": 1}`).Want(t, 404, "RSENotFound")
}

func TestKeepLastCopiesIsTrueOrFalse(t *testing.T) {
	ts := didServer(t)
	ts.Do("POST", "/rses/ONE/attr/keep_last_copies", `{"value": false}`).Want(t, 201, "")
	ts.Do("POST", "/rses/ONE/attr/keep_last_copies", `{"value": "yes"}`).Want(t, 400, "ValueError")
	ts.Do("POST", "/rses/ONE/attr/keep_last_copies", `{"value": true}`).Want(t, 201, "")
}

func TestReadingWithoutASizeIsRefused(t *testing.T) {
	moverServer(t).Do("POST", "/replicas/verified", `{"rse": "ONE", "files": [{"scope": "s", "name": "f0"}]}`).Want(t, 400, "KeyError")
}

func TestAppliedLeaseOfTheTrashHasNoTimeLimit(t *testing.T) {
	ts := newReplicaServer(t, func(c *Config) { c.Limits.Query = 1 })
	for i := range 100 {
		ts.Do("POST", fmt.Sprint("/rses/MANY_", i), `{}`).Want(t, 201, "")
	}

	ts.Do("POST", "/trash/lease", fmt.Sprintf(`{"mover_time": %d}`, time.Now().UnixMicro())).Want(t, 200, "")
}
