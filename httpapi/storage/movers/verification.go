package movers

import (
	"encoding/hex"
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func verificationRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/replicas/verified", reportVerified).IfVersion(rucio.VersionInFiles),
		edge.Get("/verification", listVerification).Long(),
		edge.Get("/verification/unvouched", listUnvouched).Long(),
		edge.Get("/verification/awaited", listAwaited).Long(),
	}
}

// readItem is a mover's report of the size and checksums that it found when it read a replica to verify it.
type readItem struct {
	Scope    *string `json:"scope"`
	Name     *string `json:"name"`
	Bytes    *uint64 `json:"bytes"`
	Adler32  string  `json:"adler32"`
	MD5      string  `json:"md5"`
	SHA256   string  `json:"sha256"`
	Version  uint64  `json:"if_version"`
	Compared bool    `json:"compared"`
}

// reportVerified handles POST /replicas/verified. It responds with the files whose verification was not
// accepted.
func reportVerified(req *edge.Request) {
	body := req.BodyFields()
	c := &command.VerifyReplicas{Rse: body.RequiredString("rse")}
	items, err := rucio.RequiredStructs[readItem](body, "files", req.Limits().Items)
	body.Check(err)
	for _, f := range items {
		if f.Scope == nil || f.Name == nil || f.Bytes == nil {
			body.Check(command.Errorf(command.CodeMissingKey, "each of 'files' needs 'scope', 'name' and 'bytes'"))
			break
		}
		c.Files = append(c.Files, &command.ReadFile{
			Scope: *f.Scope, Name: *f.Name, Bytes: *f.Bytes, Adler32: f.Adler32, Md5: f.MD5, Sha256: f.SHA256,
			Version: f.Version, Compared: f.Compared,
		})
	}
	result, ok := req.Propose(command.TypeVerifyReplicas, c)
	if !ok {
		return
	}
	var answer command.NotVerified
	if err := proto.Unmarshal(result.Payload, &answer); err != nil {
		req.Fail(err)
		return
	}
	others := make([]map[string]string, len(answer.Items))
	for i, item := range answer.Items {
		f := c.Files[item.Item]
		others[i] = map[string]string{"scope": f.Scope, "name": f.Name, "reason": item.Reason}
	}
	req.WriteJSON(http.StatusOK, map[string]any{"not_verified": others})
}

type verificationLine struct {
	RSE             string `json:"rse"`
	Files           uint64 `json:"files"`
	Bytes           uint64 `json:"bytes"`
	Unvouched       uint64 `json:"unvouched"`
	Verified        uint64 `json:"verified"`
	WithoutChecksum uint64 `json:"without_checksum"`
	Changed         uint64 `json:"changed"`
	Latest          any    `json:"verified_at"`
	Oldest          any    `json:"oldest_verified_at"`
}

func timeOrNil(micros int64) any {
	if micros == 0 {
		return nil
	}
	return rucio.FormatTime(micros)
}

// listVerification handles GET /verification. It responds with totals for each RSE.
func listVerification(req *edge.Request) {
	element, of := req.Query("rse"), did.FullName{Scope: req.Query("scope"), Name: req.Query("name")}
	if (of.Scope == "") != (of.Name == "") {
		req.Fail(command.Errorf(command.CodeInvalidValue, "name a file or dataset by both 'scope' and 'name'"))
		return
	}
	if req.Confined && of.Scope == "" { // otherwise only an RSE without files would respond
		req.Fail(kv.ErrConfined)
		return
	}
	req.ReadLines(func(v state.View, line func(any) error) error {
		sums, err := query.Verifications(v, element, of)
		for _, s := range sums {
			l := verificationLine{s.RSE.Name, s.Files, s.Bytes, s.Unvouched, s.Verified, s.WithoutChecksum, s.Changed, timeOrNil(s.Latest), timeOrNil(s.Oldest)}
			if err := line(l); err != nil {
				return err
			}
		}
		return err
	})
}

type unvouchedLine struct {
	Scope    string `json:"scope"`
	Name     string `json:"name"`
	RSE      string `json:"rse"`
	State    string `json:"state"`
	Claimant string `json:"claimant"`
	Version  uint64 `json:"version"`
}

// listUnvouched handles GET /verification/unvouched. It responds with the replicas that only untrusted accounts have
// registered, and that no mover has verified.
func listUnvouched(req *edge.Request) {
	element := req.Query("rse")
	req.ReadLines(func(v state.View, line func(any) error) error {
		for u, err := range query.UnvouchedReplicas(v, element) {
			if err != nil {
				return err
			}
			if err := line(unvouchedLine{u.Scope, u.Name, u.RSE, u.State.String(), u.Claimant, u.Version}); err != nil {
				return err
			}
		}
		return nil
	})
}

type awaitedReplica struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	RSE   string `json:"rse"`
}

// listAwaited handles GET /verification/awaited. It responds with a page of the replicas at the mover's RSEs whose
// verification a purge awaits.
func listAwaited(req *edge.Request) {
	expression := req.Query("rse_expression")
	cursor, err := hex.DecodeString(req.Query("cursor"))
	if err != nil {
		req.Fail(command.Errorf(command.CodeInvalidValue, "'cursor' must be the field 'next' of the previous page"))
		return
	}

	req.ReadJSON(func(v state.View) (any, error) {
		own, _, err := rse.OfMover(v, req.Issuer(), "list awaited verifications", expression)
		if err != nil {
			return nil, err
		}

		copies, next, err := job.AwaitedCopies(v, own, cursor)
		replicas := make([]awaitedReplica, len(copies))
		for i, c := range copies {
			replicas[i] = awaitedReplica{c.Scope, c.Name, c.RSE}
		}
		return map[string]any{"replicas": replicas, "next": rucio.TextOrNil(hex.EncodeToString(next))}, err
	})
}
