package mover

import (
	"context"
	"net/http"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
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
	// InTrash has the PFNs at which the file of a trash entry lies, if the query asks for them.
	InTrash []string `json:"in_trash"`
	// Folders are the root folders of all protocols with the scheme file://.
	Folders []string `json:"folders"`
}

// lookUpPaths sends a query. A list that the response lacks is an error, because it would show the file as unused.
func (del *deleter) lookUpPaths(ctx context.Context, q pathQuery) (pathUse, error) {
	var use pathUse
	if err := del.cfg.Client.Call(ctx, http.MethodPost, []string{"deletions", "paths"}, q, &use); err != nil {
		return pathUse{}, err
	}

	switch {
	case use.Replicas == nil:
		return pathUse{}, missingFieldError("replicas")
	case q.InTrash && use.InTrash == nil:
		return pathUse{}, missingFieldError("in_trash")
	}
	return use, nil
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
