package rses

import (
	"slices"
	"uuid"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func rseRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/rses", listRSEs),
		edge.Get("/rses/:rse", getRSE),
		edge.Post("/rses/:rse", addRSE),
		edge.Put("/rses/:rse", updateRSE),
		edge.Delete("/rses/:rse", deleteRSE),
	}
}

// rseResponse is the response for one RSE, with its protocols.
type rseResponse struct {
	AvailabilityDelete bool               `json:"availability_delete"`
	AvailabilityRead   bool               `json:"availability_read"`
	AvailabilityWrite  bool               `json:"availability_write"`
	Credentials        any                `json:"credentials"`
	Deterministic      bool               `json:"deterministic"`
	Domain             [2]string          `json:"domain"`
	ID                 string             `json:"id"`
	LFN2PFNAlgorithm   any                `json:"lfn2pfn_algorithm"`
	Protocols          []protocolResponse `json:"protocols"`
	QoSClass           any                `json:"qos_class"`
	RSE                string             `json:"rse"`
	RSEType            string             `json:"rse_type"`
	SignURL            any                `json:"sign_url"`
	StagingArea        bool               `json:"staging_area"`
	VerifyChecksum     any                `json:"verify_checksum"`
	Volatile           bool               `json:"volatile"`
	// Availability is a bit mask of read (4), write (2) and delete (1). The response of the protocols route omits it.
	Availability *int   `json:"availability,omitempty"`
	MissingSpace *int64 `json:"missing_space,omitempty"`
}

func newRSEResponse(r *rse.RSE) rseResponse {
	attribute := func(key string, absent any) any {
		if value, found := r.Attribute(key); found && value != "" {
			return rucio.AttributeValue(value)
		}
		return absent
	}
	return rseResponse{
		AvailabilityDelete: r.AvailableDelete, AvailabilityRead: r.AvailableRead, AvailabilityWrite: r.AvailableWrite,
		Deterministic: r.Deterministic, Domain: [2]string{rse.DomainLAN, rse.DomainWAN}, ID: r.UUIDString(),
		LFN2PFNAlgorithm: attribute(rse.AttributePathAlgorithm, r.PathAlgorithm()), Protocols: newProtocolResponses(r),
		QoSClass: rucio.TextOrNil(r.QoSClass), RSE: r.Name, RSEType: r.Type, SignURL: attribute(rse.AttributeSignURL, nil),
		StagingArea: r.Staging, VerifyChecksum: attribute(rse.AttributeVerifyChecksum, true), Volatile: r.Volatile,
	}
}

func getRSE(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		answer, availability := newRSEResponse(r), r.Availability()
		answer.Availability = &availability
		answer.MissingSpace, err = missingSpace(req, v, r)
		return answer, err
	})
}

// listRSEs lists the names of the RSEs of an expression, or all RSEs with their properties.
func listRSEs(req *edge.Request) {
	expression := req.Query("expression")
	req.ReadLines(func(v state.View, line func(any) error) error {
		if expression == "" {
			for r, err := range rse.All(v) {
				if err != nil {
					return err
				}
				item, missing := newRSEItem(r), (*int64)(nil)
				if missing, err = missingSpace(req, v, r); err != nil {
					return err
				}
				if missing != nil {
					item["missing_space"] = missing
				}
				if r.IsAway() {
					item["away"] = true
				}
				if err := line(item); err != nil {
					return err
				}
			}
			return nil
		}
		found, err := rse.ResolveExpression(v, expression)
		if err != nil {
			return err
		}
		for _, r := range found {
			if err := line(map[string]string{"rse": r.Name}); err != nil {
				return err
			}
		}
		return nil
	})
}

// missingSpace returns the bytes by which an RSE is below its minimum free space, -1 if the free space is
// unknown, or nil if it has no minimum. A confined account gets nil, because the figure counts the files of all scopes.
func missingSpace(req *edge.Request, v state.View, r *rse.RSE) (*int64, error) {
	if req.Confined {
		return nil, nil
	}
	_, now, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	space, err := rse.SpaceOf(v, r.ID, now)
	if lack, keeps := space.Lack(); keeps {
		return &lack, err
	}
	return nil, err
}

// newRSEItem returns an RSE's line in the list of all RSEs.
func newRSEItem(r *rse.RSE) map[string]any {
	return map[string]any{
		"id": r.UUIDString(), "rse": r.Name, "vo": "def", "rse_type": r.Type, "deterministic": r.Deterministic,
		"volatile": r.Volatile, "staging_area": r.Staging, "city": rucio.TextOrNil(r.City), "region_code": rucio.TextOrNil(r.RegionCode),
		"country_name": rucio.TextOrNil(r.CountryName), "continent": rucio.TextOrNil(r.Continent), "time_zone": rucio.TextOrNil(r.TimeZone),
		"ISP": rucio.TextOrNil(r.ISP), "ASN": rucio.TextOrNil(r.ASN), "longitude": r.Longitude, "latitude": r.Latitude,
		"availability": r.Availability(), "availability_read": r.AvailableRead, "availability_write": r.AvailableWrite,
		"availability_delete": r.AvailableDelete, "qos_class": rucio.TextOrNil(r.QoSClass), "deleted": false, "deleted_at": nil,
		"created_at": rucio.FormatTime(r.Created), "updated_at": rucio.FormatTime(r.Updated),
	}
}

func addRSE(req *edge.Request) {
	body, name := req.OptionalBodyFields(), req.Param("rse")
	body.Check(names.Validate("rse", name))
	if body.Has("availability") && slices.ContainsFunc(availabilities[:], body.Has) {
		body.Check(command.Errorf(command.CodeInputValidation,
			"'availability' can not be specified with 'availability_read', 'availability_write' or 'availability_delete'"))
	}
	settings, err := rseSettings(body)
	body.Check(err)
	if body.Err == nil && body.Has(rse.AttributePathAlgorithm) {
		settings.Lfn2PfnAlgorithm = new(body.RequiredString(rse.AttributePathAlgorithm))
	}
	id := uuid.NewV4()
	req.ProposeCreated(command.TypeAddRSE, &command.AddRSE{Name: name, Uuid: id[:], Settings: settings})
}

func updateRSE(req *edge.Request) {
	body := req.OptionalBodyFields()
	update := &command.UpdateRSE{Name: req.Param("rse")}
	body.Check(rseUpdate(body, update))
	req.ProposeCreated(command.TypeUpdateRSE, update)
}

func deleteRSE(req *edge.Request) {
	result, ok := req.Propose(command.TypeDeleteRSE, &command.DeleteRSE{Name: req.Param("rse")})
	if !ok {
		return
	}

	if len(result.Payload) > 0 {
		req.Fail(command.Errorf(command.CodeRSENotEmpty, "RSE '%s' is not deleted yet, because its trash is large. "+
			"The catalogue has forgotten %d emptied entries: send a new request for the others", req.Param("rse"), limit.MaxForgotten))
		return
	}
	req.WriteEmpty()
}
