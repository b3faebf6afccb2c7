package did

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// FilePath returns the path of a file at an RSE, from which rse.Protocol.PFN builds its URL. A deterministic RSE
// computes the path from the file's name. At any other RSE, the path is stored with the replica, and found is
// false if there is no such replica.
func FilePath(v kv.View, r *rse.RSE, scope, name string) (path string, found bool, err error) {
	if r.Deterministic {
		return r.Path(scope, name), true, nil
	}
	id, found, err := account.FindScopeID(v, scope)
	if err != nil || !found {
		return "", false, err
	}
	b, found, err := v.Get(Key(kv.Ref{Scope: id, Name: name}))
	if err != nil || !found {
		return "", false, err
	}
	d, err := ParseRecord(b)
	if err != nil {
		return "", false, kv.RecordError(err, "DID", scope+":"+name)
	}
	i, found := d.Replica(r.ID)
	if !found || d.Replicas[i].Path == "" {
		return "", false, nil
	}
	return d.Replicas[i].Path, true, nil
}
