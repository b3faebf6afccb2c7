package rses

import (
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func distanceRoutes() []edge.Route {
	const path = "/rses/:rse/distances/:destination"
	return []edge.Route{
		edge.Get(path, getDistance),
		edge.Post(path, addDistance),
		edge.Put(path, updateDistance),
		edge.Delete(path, deleteDistance),
	}
}

// distanceResponse holds the distance from one RSE to another. Older clients call the distance ranking.
type distanceResponse struct {
	SourceID      string `json:"src_rse_id"`
	DestinationID string `json:"dest_rse_id"`
	Source        string `json:"src_rse"`
	Destination   string `json:"dest_rse"`
	Distance      uint32 `json:"distance"`
	Ranking       uint32 `json:"ranking"`
	Created       string `json:"created_at"`
	Updated       string `json:"updated_at"`
}

// getDistance responds with a list that has the distance between two RSEs, or is empty.
func getDistance(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		source, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		destination, err := rse.Get(v, req.Param("destination"))
		if err != nil {
			return nil, err
		}
		d, found, err := rse.GetDistance(v, source.ID, destination.ID)
		if err != nil || !found {
			return []distanceResponse{}, err
		}
		return []distanceResponse{{
			source.UUIDString(), destination.UUIDString(), source.Name, destination.Name, d.Distance, d.Distance,
			rucio.FormatTime(d.Created), rucio.FormatTime(d.Updated),
		}}, nil
	})
}

func addDistance(req *edge.Request) { setDistance(req, false) }

func updateDistance(req *edge.Request) { setDistance(req, true) }

func setDistance(req *edge.Request, update bool) {
	body := req.BodyFields()
	distance, err := distanceOf(body)
	body.Check(err)
	set := &command.SetDistance{
		Source: req.Param("rse"), Destination: req.Param("destination"), Distance: distance,
		Bidirectional: body.OptionalBool("bidirectional", false), Update: update,
	}
	if update {
		req.ProposeEmpty(command.TypeSetDistance, set)
		return
	}
	req.ProposeCreated(command.TypeSetDistance, set)
}

// distanceOf reads the distance, which older clients call ranking.
func distanceOf(body *rucio.Fields) (uint32, error) {
	key := "distance"
	if !body.Has(key) && body.Has("ranking") {
		key = "ranking"
	}
	if _, err := body.Required(key); err != nil {
		return 0, err
	}
	if !body.Has(key) {
		return 0, command.Errorf(command.CodeInvalidObject, "'%s' must be an integer", key)
	}
	distance := body.OptionalUint(key, math.MaxUint32, 0)
	return uint32(distance), body.Err
}

func deleteDistance(req *edge.Request) {
	both, err := req.QueryBool("bidirectional")
	if err != nil {
		req.Fail(err)
		return
	}
	forget := &command.DeleteDistance{Source: req.Param("rse"), Destination: req.Param("destination"), Bidirectional: both}
	if _, ok := req.Propose(command.TypeDeleteDistance, forget); ok {
		req.WriteDeleted()
	}
}
