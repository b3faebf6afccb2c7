package httpapi

import (
	"testing"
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
