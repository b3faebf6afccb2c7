package replicas

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// didsOfPFNs lists the file that each PFN or link belongs to.
func didsOfPFNs(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	body := req.BodyFields()
	body.Require("rse")
	rse, pfns := body.OptionalString("rse"), body.Strings("pfns", req.Limits().Items)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}

	var files iter.Seq2[did.PFNFile, error]
	if req.Confined {
		var err error
		if files, err = readableFilesAt(req, rse, pfns); err != nil {
			req.Fail(err)
			return
		}
	}

	req.StreamLines(func(v state.View, st *edge.Stream) error {
		if !req.Confined {
			files = filesAtURLs(v, rse, pfns)
		}
		for file, err := range files {
			if err != nil {
				return err
			}
			b := rucio.AppendJSONString(append(st.Open(), '{'), file.PFN)
			b = rucio.AppendJSONString(append(b, `: {"scope": `...), file.Scope)
			b = rucio.AppendJSONString(append(b, `, "name": `...), file.Name)
			if err := st.Line(append(b, "}}"...)); err != nil {
				return err
			}
		}
		return nil
	})
}
