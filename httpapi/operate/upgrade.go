package operate

import (
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/upgrade"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func upgradeRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/cluster/feature-level", showFeatureLevel),
		edge.Get("/cluster/upgrade", showUpgrade).Long(),
	}
}

// showFeatureLevel tells any account the cluster's feature level, so that a client can refuse a task before its
// first step.
func showFeatureLevel(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		level, err := kv.FeatureLevel(v)
		return map[string]uint64{"feature_level": level}, err
	})
}

// showUpgrade previews an upgrade. It responds with the stored settings whose effect will start or stop once the
// cluster reaches the newest feature level that this node supports.
func showUpgrade(req *edge.Request) {
	if err := req.May(account.ActionOperate, "see the effects of an upgrade"); err != nil {
		req.Fail(err)
		return
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	plan, err := upgrade.List(v, kv.NewestFeatureLevel, time.Now().UnixMicro(), upgrade.Looks)
	if err != nil {
		req.Fail(err)
		return
	}
	req.WriteJSON(http.StatusOK, plan)
}
