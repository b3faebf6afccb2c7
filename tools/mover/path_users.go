package mover

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/marker"
)

// pathUser is a replica that the catalogue has at a given PFN. The mover looks these up so that it does not delete
// a stored file that another replica uses.
type pathUser struct {
	client.DIDName
	PFN   string `json:"pfn"`
	RSE   string `json:"rse"`
	State string `json:"state"`
}

func (u pathUser) String() string { return u.Scope + ":" + u.Name + " at " + u.RSE }

// errOldNode is the error for a trash API route that the node's release lacks.
var errOldNode = errors.New("the node lacks a route of the trash")

// callTrashRoute sends a POST to an API route that exists since release 0.3.0. It returns errOldNode if the node
// lacks the route.
func callTrashRoute(ctx context.Context, api *client.Client, route string, body, into any) error {
	err := api.Call(ctx, http.MethodPost, strings.Split(route, "/"), body, into)
	if answer, ok := errors.AsType[*client.Error](err); ok && answer.Status == http.StatusNotFound && isMissingRoute(answer) {
		return fmt.Errorf("%w: %w", errOldNode, err)
	}
	return err
}

// pathQuery asks the catalogue what uses the stored files at some PFNs.
type pathQuery struct {
	// RSE, if set, extends the query to the same paths under that RSE's other protocols.
	RSE     string   `json:"rse"`
	PFNs    []string `json:"pfns"`
	InTrash bool     `json:"in_trash,omitempty"`
}

// pathUse is the response to a pathQuery.
type pathUse struct {
	Replicas []pathUser `json:"replicas"`
	// InTrash has the PFNs at which the file of a trash entry lies, if the query asks for them. Nodes up to 0.9.0 send none.
	InTrash []string `json:"in_trash"`
	// Folders are the root folders of all protocols with the scheme file://.
	Folders []string `json:"folders"`
}

func (del *deleter) lookUpPaths(ctx context.Context, q pathQuery) (use pathUse, err error) {
	err = callTrashRoute(ctx, del.cfg.Client, "deletions/paths", q, &use)
	return use, err
}

// findPathUse looks up the one PFN of a query, and all PFNs that lead to the same stored file through symbolic links
// and second mounts.
func (del *deleter) findPathUse(ctx context.Context, q pathQuery) (pathUse, error) {
	use, err := del.lookUpPaths(ctx, q)
	if err != nil || marker.LocalPath(q.PFNs[0]) == "" {
		return use, err
	}
	linked, err := del.findLinkedUse(ctx, del.newLinks(use.Folders), q)
	use.Replicas, use.InTrash = append(use.Replicas, linked.Replicas...), append(use.InTrash, linked.InTrash...)
	return use, err
}

// findPathUsers returns the replicas at any RSE whose PFNs lead to the same stored file as pfn.
func (del *deleter) findPathUsers(ctx context.Context, rse, pfn string) ([]pathUser, error) {
	use, err := del.findPathUse(ctx, pathQuery{RSE: rse, PFNs: []string{pfn}})
	return use.Replicas, err
}

// findLinkedUse looks up the paths that differ from the one PFN of a query, but lead to the same stored file through
// links or mounts.
func (del *deleter) findLinkedUse(ctx context.Context, l *links, q pathQuery) (pathUse, error) {
	aliases := l.findAliases(marker.LocalPath(q.PFNs[0]))
	if len(aliases) == 0 {
		return pathUse{}, nil
	}
	return del.lookUpPaths(ctx, pathQuery{PFNs: aliases, InTrash: q.InTrash})
}

// findOtherUser returns another replica that shares the stored file that job is to delete, or nil. users are the
// replicas at that file's path. It ignores a replica of the same DID at a local path of an RSE that is not among
// this mover's (Config.FolderRSEs), because two sites may use the same local path on different hosts.
func (del *deleter) findOtherUser(ctx context.Context, users []pathUser, job client.Job) (*pathUser, error) {
	for _, user := range users {
		if user.Scope != job.Scope || user.Name != job.Name {
			return &user, nil
		}
		if user.RSE == job.RSE {
			continue
		}
		usable, err := del.cfg.UsablePFNs(ctx)
		if err != nil {
			return nil, err
		}
		if marker.LocalPath(user.PFN) == "" || len(usable(user.RSE, []string{user.PFN})) > 0 {
			return &user, nil
		}
	}
	return nil, nil
}

// inTrash reports whether a PFN is in an RSE's trash folder. Only a job that restores or purges the file's trash
// entry may move or delete such a file.
func inTrash(pfn string) bool { return strings.Contains(pfn+"/", "/"+storage.TrashFolder+"/") }

// isRegistered asks a node of an earlier release whether one of the PFNs belongs to a replica at any RSE. Such a
// node ignores everything from the first "?" of a PFN, so the result can be a false positive: a file named
// "run1?old" counts as registered if "run1" is.
func (del *deleter) isRegistered(ctx context.Context, pfns []string) (bool, error) {
	rses, err := client.Collect(del.cfg.Client.ListRSEs(ctx, ""))
	if err != nil {
		return false, err
	}
	pfns = listSpellings(pfns)
	lists := []iter.Seq2[map[string]client.DIDName, error]{del.cfg.Client.DIDsOfPFNs(ctx, pfns)}
	for _, rse := range rses {
		// The PFN lookup across all RSEs leaves out RSEs that are staging areas, so query each of those separately.
		if rse.StagingArea {
			lists = append(lists, del.cfg.Client.DIDsOfPFNsAt(ctx, rse.RSE, pfns))
		}
	}
	for _, list := range lists {
		if found, err := client.Collect(list); err != nil || len(found) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// listSpellings returns each PFN unchanged, without repeated slashes, and with any one or two of its slashes
// doubled. A replica's PFN has a doubled slash if the file's name begins with a slash.
func listSpellings(pfns []string) []string {
	all := slices.Clone(pfns)
	for _, pfn := range pfns {
		scheme, rest, _ := strings.Cut(pfn, "://")
		parts := strings.Split(path.Clean(rest), "/")
		all = append(all, scheme+"://"+strings.Join(parts, "/"))
		for i := 1; i < len(parts); i++ {
			for j := i; j < len(parts); j++ {
				doubled := slices.Clone(parts)
				doubled[i], doubled[j] = "/"+parts[i], "/"+parts[j]
				all = append(all, scheme+"://"+strings.Join(doubled, "/"))
			}
		}
	}
	return all
}
