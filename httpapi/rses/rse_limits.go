package rses

import (
	"encoding/json"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func getRSELimits(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		limits, err := rse.ListLimits(v, r.ID)
		answer := make(map[string]int64, len(limits))
		for _, limit := range limits {
			answer[limit.Name] = limit.Value
		}
		return answer, err
	})
}

func setRSELimit(req *edge.Request) {
	body := req.BodyFields()
	set := &command.SetRSELimit{Rse: req.Param("rse"), Name: body.RequiredString("name")}
	body.RequireValue("value")
	if number := json.Number(""); json.Unmarshal(body.Object["value"], &number) == nil && number != "" { // like Rucio, also accept a number in a JSON string
		body.Object["value"] = []byte(number)
	}
	set.Value = body.OptionalInt("value", 0)
	req.ProposeEmpty(command.TypeSetRSELimit, set)
}

func deleteRSELimit(req *edge.Request) {
	body := req.BodyFields()
	drop := &command.DeleteRSELimit{Rse: req.Param("rse"), Name: body.RequiredString("name")}
	req.ProposeEmpty(command.TypeDeleteRSELimit, drop)
}
