package reports

import (
	"github.com/dapple-catalogue/dapple/catalogue/report"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

const (
	defaultLargest = 100
	maxLargest     = 1000
)

// readPart reads the query parameters that select one page of a report over datasets: its scope, start and size.
func readPart(req *edge.Request) (report.Part, error) {
	size, err := req.QueryCount("part", report.MaxPart)
	if err == nil && (size < 1 || size > report.MaxPart) {
		err = command.Errorf(command.CodeInvalidValue, "'part' must be a number from 1 to %d", report.MaxPart)
	}
	return report.Part{Scope: req.Query("scope"), From: req.Query("from"), Size: size}, err
}

// partResponse is one page, called a part, of a report over datasets.
type partResponse[T any] struct {
	Rows []T `json:"rows"`
	// Read is the number of datasets that were read for this page of the report.
	Read int `json:"datasets_read"`
	// Next is the value of the query parameter "from" that requests the next page of the report, or nil on the last
	// page.
	Next *string `json:"next"`
}

func newPartResponse[T any](rows []T, read report.Read) partResponse[T] {
	answer := partResponse[T]{Rows: rows, Read: read.Datasets}
	if read.Next != "" {
		answer.Next = &read.Next
	}
	return answer
}

type datasetResponse struct {
	Scope    string `json:"scope"`
	Name     string `json:"name"`
	Account  string `json:"account"`
	Files    uint64 `json:"files"`
	Bytes    uint64 `json:"bytes"`
	Created  string `json:"created_at"`
	Accessed any    `json:"accessed_at"`
}

// reportDatasets responds with the largest datasets among those that the requested page of the report covers.
func reportDatasets(req *edge.Request) {
	p, err := readPart(req)
	n := 0
	if err == nil {
		n, err = req.QueryCount("limit", defaultLargest)
	}
	if err == nil && (n < 1 || n > maxLargest) {
		err = command.Errorf(command.CodeInvalidValue, "'limit' must be a number from 1 to %d", maxLargest)
	}
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadJSON(func(v state.View) (any, error) {
		largest, read, err := report.Largest(v, p, n)
		rows := make([]datasetResponse, len(largest))
		for i, d := range largest {
			rows[i] = datasetResponse{d.Scope, d.Name, d.Account, d.Files, d.Bytes, rucio.FormatTime(d.Created), nil}
			if d.Accessed != 0 {
				rows[i].Accessed = rucio.FormatTime(d.Accessed)
			}
		}
		return newPartResponse(rows, read), err
	})
}

type groupResponse struct {
	Value    *string `json:"value"`
	Datasets uint64  `json:"datasets"`
	Files    uint64  `json:"files"`
	Bytes    uint64  `json:"bytes"`
}

// reportSpace responds with the total size per value of a metadata key, for the datasets that the requested page covers.
func reportSpace(req *edge.Request) {
	p, err := readPart(req)
	key := req.Query("by")
	if err == nil && key == "" {
		err = command.Errorf(command.CodeInvalidValue, "'by' must name a key of the metadata, such as project, or be scope or account")
	}
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadJSON(func(v state.View) (any, error) {
		groups, read, err := report.Space(v, p, key)
		rows := make([]groupResponse, len(groups))
		for i, g := range groups {
			rows[i] = groupResponse(g)
		}
		return newPartResponse(rows, read), err
	})
}
