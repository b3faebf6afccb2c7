package replicas

import (
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// didsOfPFNs lists the file that each PFN or link belongs to.
func didsOfPFNs(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	body := req.Fields()
	body.Require("rse")
	rse, pfns := body.OptionalString("rse"), body.Strings("pfns", req.Limits().Items)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	req.StreamLines(func(v state.View, st *edge.Stream) error {
		for file, err := range filesAtURLs(v, rse, pfns) {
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
