package rses

import (
	"encoding/json"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// exportData responds with a document that importData accepts: all RSEs, their distances unless distance=false,
// and the accounts on request. Accounts are optional because Rucio's import deletes every account that a
// document with accounts does not list.
func exportData(req *edge.Request) {
	accounts, err := req.QueryBool("accounts")
	distances := true
	if _, given := req.GetQuery("distance"); given && err == nil {
		distances, err = req.QueryBool("distance")
	}
	if err == nil {
		err = req.May(account.ActionExport)
	}
	if err != nil {
		req.Fail(err)
		return
	}
	if _, ok := req.Negotiate(edge.TypeJSON); !ok {
		return
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	st := req.StreamQuery(edge.TypeJSON, v, nil)
	e := &exporter{view: v, stream: st}
	err = e.writeObject("{", "rses", e.writeRSEs)
	if err == nil && distances {
		err = e.writeObject(", ", "distances", e.writeDistances)
	}
	if err == nil && accounts {
		err = e.writeAccounts()
	}
	if err == nil {
		err = e.writeText("}")
	}
	st.Finish(err)
}

// exporter streams an export document piece by piece, because a large installation may have a million distances.
type exporter struct {
	view   state.View
	stream *edge.Stream
	// inner is set once the JSON object or array that is being written has an item, so the next one needs a comma.
	inner bool
}

func (e *exporter) writeText(text string) error {
	return e.stream.Put(append(e.stream.Open(), text...))
}

// writeObject writes the text in before, and then "key": {...}. The callback fill writes the object's members.
func (e *exporter) writeObject(before, key string, fill func() error) error {
	if err := e.writeText(before + `"` + key + `": {`); err != nil {
		return err
	}
	e.inner = false
	if err := fill(); err != nil {
		return err
	}
	return e.writeText("}")
}

// writeItem writes key and value into the JSON object that is being streamed. If key is "", it writes value as the
// next element of the JSON array that is being streamed.
func (e *exporter) writeItem(key string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	b := e.stream.Open()
	if e.inner {
		b = append(b, ", "...)
	}
	e.inner = true
	if key != "" {
		b = append(rucio.AppendJSONString(b, key), ": "...)
	}
	return e.stream.Put(rucio.AppendSpaced(b, text))
}

func (e *exporter) writeRSEs() error {
	for r, err := range rse.All(e.view) {
		if err != nil {
			return err
		}
		limits, err := rse.ListLimits(e.view, r.ID)
		if err != nil {
			return err
		}
		if err := e.writeItem(r.Name, newExportedRSE(r, limits)); err != nil {
			return err
		}
	}
	return nil
}

// limitMinFreeSpace names the RSE limit on free space. Rucio's export format has it as a top-level field of the
// RSE, not under "limits".
const limitMinFreeSpace = "MinFreeSpace"

func newExportedRSE(r *rse.RSE, limits []rse.Limit) map[string]any {
	item, answer := newRSEItem(r), newRSEResponse(r)
	delete(item, "deleted")
	delete(item, "deleted_at")
	item["attributes"], item["protocols"], item["credentials"] = rseAttributes(r), answer.Protocols, nil
	item[rse.AttributePathAlgorithm], item[rse.AttributeVerifyChecksum] = answer.LFN2PFNAlgorithm, answer.VerifyChecksum
	item[limitMinFreeSpace] = nil
	others := map[string]int64{}
	for _, l := range limits {
		if l.Name == limitMinFreeSpace {
			item[l.Name] = l.Value
			continue
		}
		others[l.Name] = l.Value
	}
	if len(others) > 0 {
		item["limits"] = others
	}
	return item
}

// exportedDistance is the distance between two RSEs in an export. The keys of the enclosing objects name the RSEs.
type exportedDistance struct {
	SourceID      string `json:"src_rse_id"`
	DestinationID string `json:"dest_rse_id"`
	Distance      uint32 `json:"distance"`
	Ranking       uint32 `json:"ranking"`
	Created       string `json:"created_at"`
	Updated       string `json:"updated_at"`
}

// writeDistances writes an object for each source RSE, with its distances by destination.
func (e *exporter) writeDistances() error {
	separator := ""
	for source, err := range rse.All(e.view) {
		if err != nil {
			return err
		}
		e.inner = false
		for to, err := range rse.Distances(e.view, source.ID) {
			if err != nil {
				return err
			}
			if !e.inner {
				if err := e.writeText(separator + string(rucio.AppendJSONString(nil, source.Name)) + ": {"); err != nil {
					return err
				}
				separator = ", "
			}
			destination, err := rse.SharedByID(e.view, to.Destination)
			if err != nil {
				return err
			}
			if err := e.writeItem(destination.Name, exportedDistance{
				source.UUIDString(), destination.UUIDString(), to.Distance.Distance, to.Distance.Distance,
				rucio.FormatTime(to.Created), rucio.FormatTime(to.Updated),
			}); err != nil {
				return err
			}
		}
		if e.inner {
			if err := e.writeText("}"); err != nil {
				return err
			}
		}
	}
	return nil
}

// exportedAccount is an account with its identities. Passwords and their hashes are never exported.
type exportedAccount struct {
	Account    string             `json:"account"`
	Type       string             `json:"account_type"`
	Email      string             `json:"email"`
	Identities []exportedIdentity `json:"identities"`
}

type exportedIdentity struct {
	Type     string `json:"type"`
	Identity string `json:"identity"`
	Email    string `json:"email"`
}

func (e *exporter) writeAccounts() error {
	if err := e.writeText(`, "accounts": [`); err != nil {
		return err
	}
	e.inner = false
	for a, err := range account.All(e.view) {
		if err != nil {
			return err
		}
		if a.Status != account.StatusActive {
			continue
		}
		identities, err := account.Identities(e.view, a.Name)
		if err != nil {
			return err
		}
		item := exportedAccount{a.Name, a.Type.String(), a.Email, make([]exportedIdentity, 0, len(identities))}
		for _, i := range identities {
			item.Identities = append(item.Identities, exportedIdentity{i.Type.String(), i.Name, i.Email})
		}
		if err := e.writeItem("", item); err != nil {
			return err
		}
	}
	return e.writeText("]")
}
