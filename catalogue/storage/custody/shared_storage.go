package custody

import (
	"cmp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// overlap describes another RSE whose folder contains this RSE's folder on the same storage, or lies within it. The
// path inner+p at this RSE is the path outer+p at the other. At most one of inner and outer is not "".
type overlap struct {
	other        *rse.RSE
	inner, outer string
}

// Overlaps are the RSEs that share storage with one RSE, and at which the account that registers a replica is not
// trusted. That account must not register paths that belong to them.
type Overlaps []overlap

// OverlapsOf returns the RSEs that share storage with element, and at which the named account is not trusted. It
// returns none below feature level 10.
func OverlapsOf(v kv.View, name string, element *rse.RSE) (Overlaps, error) {
	if name == account.Root {
		return nil, nil
	}
	return kv.Cached(kv.CacheOf(v), kv.CacheOverlaps, accountAt{name, element.ID}, func() (all Overlaps, err error) {
		if asks, err := kv.Reached(v, kv.Level10); err != nil || !asks {
			return nil, err
		}
		next, err := kv.NextID(v, kv.IDRSE)
		if err != nil {
			return nil, err
		}
		for id := uint32(1); id < next; id++ {
			other, err := rse.SharedByID(v, id)
			if err != nil {
				return nil, err
			}
			shared := overlapsWith(element, other)
			if len(shared) == 0 {
				continue
			}
			if trusted, err := IsTrusted(v, name, other); err != nil {
				return nil, err
			} else if !trusted {
				all = append(all, shared...)
			}
		}
		return all, nil
	})
}

func overlapsWith(element, other *rse.RSE) (all Overlaps) {
	if other.ID == element.ID || other.Deleted != 0 {
		return nil
	}
	for i := range element.Protocols {
		for j := range other.Protocols {
			ours, theirs := &element.Protocols[i], &other.Protocols[j]
			if !sameServer(ours, theirs) {
				continue
			}
			o := overlap{other: other}
			a, b := folderOf(ours), folderOf(theirs)
			if rest, below := cutFolder(b, a); below {
				o.inner = rest
			} else if o.outer, below = cutFolder(a, b); !below {
				continue
			}
			if !slices.Contains(all, o) {
				all = append(all, o)
			}
		}
	}
	return all
}

// sameServer reports whether two protocols address the same server. It ignores the scheme: davs and https at one port
// are one server.
func sameServer(a, b *rse.Protocol) bool {
	local := strings.EqualFold(a.Scheme, "file")
	return local == strings.EqualFold(b.Scheme, "file") && (local || a.Port == b.Port) &&
		unicode15.EqualFold(cmp.Or(a.Host(), "localhost"), cmp.Or(b.Host(), "localhost"))
}

// folderOf returns the normalized prefix of a protocol, without a trailing slash.
func folderOf(p *rse.Protocol) string { return strings.TrimSuffix(names.PlainPath(p.Prefix), "/") }

// cutFolder removes folder from the beginning of path. below is false if the path is neither the folder nor inside it.
func cutFolder(path, folder string) (rest string, below bool) {
	rest, below = strings.CutPrefix(path, folder)
	if !below || rest != "" && rest[0] != '/' {
		return "", false
	}
	return rest, true
}

// Check refuses a new replica at a path that belongs to another RSE: a mover that deletes or replaces the replica would
// destroy that RSE's file. At a deterministic RSE, path is "".
func (all Overlaps) Check(v kv.View, element *rse.RSE, file kv.Ref, scope, path string) error {
	if len(all) == 0 {
		return nil
	}
	if element.Deterministic {
		path = "/" + element.Path(scope, file.Name)
	}
	if err := kv.Spend(v, len(all)/overlapsPerRecord); err != nil {
		return err
	}
	path = names.PlainPath(path)
	for _, o := range all {
		rest, below := cutFolder(path, o.inner)
		if !below {
			continue
		}
		// The path lies inside the other RSE's folder. Refuse it, with two exceptions, in which only a path that
		// the other RSE already uses is refused: this RSE's folder is nested in the other's, or this RSE is
		// deterministic and both have the same folder. In the latter case a file has the same path at both RSEs,
		// which movers detect.
		if o.inner != "" || o.outer == "" && !element.Deterministic {
			return command.Errorf(command.CodeInvalidPath, "Path %.512s of %s:%s at %s lies below a protocol of %s: choose another path, "+
				"or ask an administrator to register it", path, scope, file.Name, element.Name, o.other.Name)
		}
		if taken, err := o.hasReplicaAt(v, o.outer+rest, file, element.Deterministic); err != nil {
			return err
		} else if taken {
			return command.Errorf(command.CodeInvalidPath, "Path %.512s of %s:%s at %s is that of a replica at %s: choose another path",
				path, scope, file.Name, element.Name, o.other.Name)
		}
	}
	return nil
}

// overlapsPerRecord converts path comparisons into units of a command's work limit. Comparing a path with the
// folders of this many RSEs that share its storage takes as long as reading one record.
const overlapsPerRecord = 4

// hasReplicaAt reports whether the other RSE on the same storage has, or may have, a replica at a path. made is set
// if the path was computed from the file's name, not chosen by a client. In that case, a replica of that same file
// does not count.
func (o *overlap) hasReplicaAt(v kv.View, path string, file kv.Ref, made bool) (taken bool, err error) {
	if !made {
		file = kv.Ref{}
	}
	if !o.other.Deterministic {
		_, taken, err = did.OtherAtPath(v, o.other, file, path)
		return taken, err
	}
	var scopes did.ScopeIDs
	steps, untold := o.other.FilesAt(path, true, func(scope, name string) bool {
		var (
			at = kv.Ref{Name: name}
			d  *did.DID
		)
		if at.Scope, taken, err = scopes.Find(v, scope); taken {
			d, taken, err = did.Load(v, at)
		}
		if taken {
			_, taken = d.Replica(o.other.ID)
			taken = taken && at != file && names.PlainPath(o.other.Path(scope, name)) == path
		}
		return err == nil && !taken
	})
	if err != nil {
		return false, err
	}
	return taken || untold != nil && !made, kv.Spend(v, steps/rse.LookSteps)
}
