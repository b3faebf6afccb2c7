package server

import (
	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// refuseKeyInPath keeps an API key that was sent in place of a name out of the Raft log. It looks the key up, because
// the name of a file may have the same form.
func (s *Server) refuseKeyInPath(req *edge.Request) error {
	for _, p := range req.Params {
		owner := apikey.Account(p.Value)
		if owner == "" {
			continue
		}
		v, err := s.Reader().View()
		if err != nil {
			return err
		}
		key, err := apikey.Find(v, owner, apikey.Digest(p.Value))
		v.Close()
		if err != nil {
			return err
		}
		if key != nil {
			return command.Errorf(command.CodeInvalidValue, "the path needs a name, and not the key itself; POST /auth/revoke revokes an API key")
		}
	}
	return nil
}
