package dids

import (
	"math/rand/v2"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func sampleRoutes() []edge.Route {
	return []edge.Route{edge.Post("/dids/sample", addSample)}
}

// addSample serves POST /dids/sample. It creates a dataset from randomly chosen files of a DID.
func addSample(req *edge.Request) {
	body := req.BodyFields()
	scope, name := body.RequiredString("input_scope"), body.RequiredString("input_name")
	datasetScope, datasetName := body.RequiredString("output_scope"), body.RequiredString("output_name")
	body.RequireValue("nbfiles")
	size, err := rucio.SampleSize(body.Use("nbfiles"), "nbfiles", req.Limits().Items-1)
	body.Check(err)
	fields := rucio.Fields{Object: rucio.Object{"type": []byte(`"DATASET"`)}}
	dataset, err := fields.Collection(datasetScope, datasetName, 0)
	body.Check(err)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	if err := req.WaitFor(req.Shared.Freshness().ReadIndex); err != nil { // the files may have just been attached through another node
		req.Fail(err)
		return
	}
	v, ok := req.View()
	if !ok {
		return
	}
	dataset.Children, err = chooseFiles(v, scope, name, size)
	v.Close()
	if err != nil {
		req.Fail(err)
		return
	}
	req.ProposeCreated(command.TypeAddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{dataset}})
}

// chooseFiles returns a random sample of up to size distinct files under a DID. A file that is in
// several of its datasets has one chance per dataset.
func chooseFiles(v state.View, scope, name string, size int) ([]*command.Child, error) {
	var chosen []did.FullName
	seen := 0
	for file, err := range did.Files(v, scope, name) {
		if err != nil {
			return nil, err
		}
		seen++
		if len(chosen) < size {
			chosen = append(chosen, file.FullName)
		} else if i := rand.IntN(seen); i < size { // reservoir sampling
			chosen[i] = file.FullName
		}
	}
	var children []*command.Child
	for _, file := range rucio.Unique(chosen) {
		children = append(children, &command.Child{File: &command.NewFile{Scope: file.Scope, Name: file.Name}})
	}
	return children, nil
}
