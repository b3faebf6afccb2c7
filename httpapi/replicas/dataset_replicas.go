package replicas

import (
	"iter"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// listDatasetReplicas lists how much of a dataset is available at each RSE, by counting its files on every request.
// With the parameter deep, it also counts copies in archives.
func listDatasetReplicas(req *edge.Request) {
	scope, name := req.DID()
	deep, err := req.QueryBool("deep")
	if err != nil {
		req.Fail(err)
		return
	}
	most, err := req.QueryCount("first_files", 0)
	if err != nil {
		req.Fail(err)
		return
	}
	// Each line needs the counts of all the dataset's files, so a later page cannot resume at a store key: it
	// counts again and skips the lines already sent.
	req.PageByItem()
	sendDatasetReplicas(req, func(v state.View) iter.Seq2[*query.DatasetReplica, error] {
		return query.DatasetReplicas(v, scope, name, deep, most)
	})
}

// examinedFiles is the maximum number of files that one completeness request examines.
const examinedFiles = 100_000

// showCompleteness counts the files of a DID that have no good copy.
func showCompleteness(req *edge.Request) {
	of := did.FullName{Scope: req.Query("scope"), Name: req.Query("name")}
	anywhere := of.Scope == "*" && of.Name == ""
	if !anywhere && (of.Scope == "" || of.Name == "") {
		req.Fail(command.Errorf(command.CodeInvalidValue, "the parameters scope and name are required"))
		return
	}
	req.ReadJSON(func(v state.View) (_ any, err error) {
		var c query.Completeness
		if anywhere {
			c, err = query.FindLost(v)
		} else {
			c, err = query.CountMissing(v, of, examinedFiles)
		}
		answer := map[string]any{
			"files": c.Files, "missing": c.Missing, "suspect": c.Suspect, "suspect_replicas": c.SuspectReplicas, "partial": c.Partial, "complete_at": c.CompleteAt,
			"knows_lost": !c.MayLackLost,
		}
		if c.Lost.Name != "" {
			answer["lost"] = c.Lost.String()
		}
		return answer, err
	})
}

// listReplicasOfDatasets lists, for each dataset in the request body, how much of it is available at each RSE. A
// dataset that is named twice is listed once.
func listReplicasOfDatasets(req *edge.Request) {
	body := req.BodyFields()
	body.Require("dids")
	names, err := body.LooseDIDs(req.HasPathNames, req.Limits().Items)
	body.Check(err)
	if len(names) == 0 {
		body.Check(command.Errorf(command.CodeInvalidValue, "List of DIDs is empty"))
	}
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	req.PageByItem()
	sendDatasetReplicas(req, func(v state.View) iter.Seq2[*query.DatasetReplica, error] {
		return kv.Rows(func(yield func(*query.DatasetReplica) bool) error {
			for _, n := range rucio.Unique(names) {
				for r, err := range query.DatasetReplicas(v, n.Scope, n.Name, false, 0) {
					if err != nil || !yield(r) {
						return err
					}
				}
			}
			return nil
		})
	})
}

// listDatasetsAtRSE lists the datasets that have available files at an RSE.
func listDatasetsAtRSE(req *edge.Request) {
	rse := req.Param("rse")
	sendDatasetReplicas(req, func(v state.View) iter.Seq2[*query.DatasetReplica, error] {
		return query.DatasetsAtRSE(v, rse)
	})
}

func sendDatasetReplicas(req *edge.Request, wanted func(v state.View) iter.Seq2[*query.DatasetReplica, error]) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	end := "}\n"
	if strings.HasSuffix(req.Route.Path, "/datasets_vp") {
		end = `, "vp": false` + end // Dapple has no virtual placement, but PanDA reads this field
	}
	req.StreamLines(func(v state.View, st *edge.Stream) error {
		for r, err := range wanted(v) {
			if err != nil {
				return err
			}
			id := []byte(r.Scope + ":" + r.Name + " " + r.RSE.Name)
			if err := st.Item(id, append(appendDatasetReplica(st.Open(), r), end...)); err != nil {
				return err
			}
		}
		return nil
	})
}

// appendDatasetReplica appends a JSON object without its closing brace.
func appendDatasetReplica(b []byte, r *query.DatasetReplica) []byte {
	b = rucio.AppendReplicaName(b, r.Scope, r.Name, r.RSE)
	b = strconv.AppendUint(append(b, `, "available_bytes": `...), r.AvailableBytes, 10)
	b = strconv.AppendUint(append(b, `, "available_length": `...), r.AvailableLength, 10)
	b = rucio.AppendJSONTime(append(b, `, "created_at": `...), r.Created)
	b = rucio.AppendJSONTime(append(b, `, "updated_at": `...), r.Updated)
	b = rucio.AppendJSONTime(append(b, `, "accessed_at": `...), r.Accessed)
	b = strconv.AppendUint(append(b, `, "length": `...), r.Length, 10)
	b = strconv.AppendUint(append(b, `, "bytes": `...), r.Bytes, 10)
	state := "UNAVAILABLE"
	if r.Complete() {
		state = "AVAILABLE"
	}
	return rucio.AppendJSONString(append(b, `, "state": `...), state)
}
