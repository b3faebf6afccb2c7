// Package removal removes files from the catalogue, and moves their stored copies to the trash. A file in a folder
// that was catalogued in place is an original: its replica is deleted from the catalogue, and the file stays on
// the disk.
//
// plan.go finds what a removal would touch, and refuses it before anything is changed. removal.go carries it out.
// rollback.go returns files to earlier content, and reinstate.go undoes a withdrawal.
// originals.go is the only code that moves an original: it puts restored content in its place.
// last_copies.go warns before the end of a rule or a collection gives up the last copies of files.
// collections.go says which files a deliberate deletion of collections gives up, and which stay.
package removal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// Batch is the maximum number of files in one request.
const Batch = 500

// Host holds a command's access to the catalogue and to storage servers.
type Host struct {
	API *client.Client
	locations.Servers
	// Named are local folders that the command may use, besides those that the user has named for all commands.
	Named []string
	// Err gets the cause of each deletion that fails.
	Err io.Writer
}

// Plan lists what the removal of some files involves: their replicas, datasets and rules.
type Plan struct {
	Host
	// Files are listed with all their replicas, in any state.
	Files []client.Replicas
	// Folders are the usable folders of the files' RSEs, and Unreached says for each other folder why it is not usable, by RSE.
	Folders   []string
	Unreached map[string]error
	// TrashDays says, by RSE, for how long a deleted file can be restored. It is 0 without a trash.
	TrashDays map[string]float64

	places map[string]*locations.Place
	// applications lists the accounts that are applications at any of the RSEs.
	applications []string
	// keepsLastCopies holds the RSEs whose trash keeps last copies. keepsDeleted holds those that also keep the last copy of
	// a deliberately deleted file.
	keepsLastCopies, keepsDeleted map[string]bool
	// originals lists the files by RSE, for RSEs that are a user's existing folder whose files were registered
	// where they lie. copies does the same for all other RSEs. members lists the files by dataset.
	copies, originals map[string][]client.DIDName
	members           map[client.DIDName][]client.DIDName
	// rules are the replication rules set on the files themselves, not on their collections.
	rules []client.Rule
}

// NameOf returns the DID of a listed file.
func NameOf(f *client.Replicas) client.DIDName { return client.DIDName{Scope: f.Scope, Name: f.Name} }

// IsInPlace reports whether the RSE holds originals of the plan's files: it is a user's existing folder, whose
// files were registered where they lie instead of being copied.
func (p *Plan) IsInPlace(rse string) bool { return p.originals[rse] != nil }

// Members returns the files of a plan that Prepare has made, by dataset. The caller must not change the map.
func (p *Plan) Members() map[client.DIDName][]client.DIDName { return p.members }

// OwnRules returns the rules on the files themselves, for a plan that Prepare has made.
func (p *Plan) OwnRules() []client.Rule { return p.rules }

// Refusal returns an error which says that nothing was changed, and why. The command line exits with its exit code
// for conflicts on this error.
func Refusal(format string, args ...any) error {
	return newRefusal(&client.Error{Status: http.StatusConflict}, fmt.Sprintf(format, args...))
}

// newRefusal sets the message of the API error kind to say that nothing was changed because of cause. It returns
// kind wrapped, because the command line then prints only that message.
func newRefusal(kind *client.Error, cause string) error {
	kind.Message = "nothing was changed, because " + cause
	return fmt.Errorf("%w", kind)
}

func (h Host) newPlan() *Plan {
	p := &Plan{Host: h, Unreached: map[string]error{}, TrashDays: map[string]float64{}, places: map[string]*locations.Place{}}
	p.copies, p.originals = map[string][]client.DIDName{}, map[string][]client.DIDName{}
	p.keepsLastCopies, p.keepsDeleted = map[string]bool{}, map[string]bool{}
	return p
}

// Locate returns a partial Plan without datasets and rules. It holds only the replicas of the files, and which of
// these this host can reach.
func (h Host) Locate(ctx context.Context, files []client.DIDName) (*Plan, error) {
	p := h.newPlan()
	for some := range slices.Chunk(files, Batch) {
		query := client.ReplicaQuery{DIDs: some, Domain: "all", AllStates: true, IgnoreAvailability: true, Versions: true, Verdicts: true, OnlyOwn: true}
		for f, err := range locations.ListWithKeepers(ctx, h.API, query) {
			if err != nil {
				return nil, err
			}
			p.Files = append(p.Files, f)
			for rse := range f.States {
				p.copies[rse] = append(p.copies[rse], NameOf(&f))
			}
		}
	}
	return p, p.surveyRSEs(ctx)
}

// namedFolders returns all local folders that the command may use.
func (h Host) namedFolders() ([]string, error) {
	named, err := locations.Named(h.API)
	return slices.Concat(named, h.Named), err
}

func (p *Plan) surveyRSEs(ctx context.Context) error {
	named, err := p.namedFolders()
	if err != nil {
		return err
	}
	all, err := locations.All(ctx, p.API)
	for _, place := range slices.DeleteFunc(all, func(place locations.Place) bool { return p.copies[place.Name] == nil }) {
		rse := place.Name
		attributes, err := p.API.RSEAttributes(ctx, rse)
		if err != nil {
			return err
		}
		applications, _ := attributes[rseattr.ApplicationAccounts].(string)
		p.applications = append(p.applications, strings.Split(applications, ",")...)

		if p.places[rse] = &place; attributes[locations.InPlace] == true {
			p.originals[rse] = p.copies[rse]
			delete(p.copies, rse)
		} else if err := p.surveyTrash(ctx, rse); err != nil {
			return err
		}
		if place.Folder == "" {
			continue
		}
		if err := place.CheckMounted(ctx, p.API); err != nil {
			p.Unreached[rse] = err
		} else if place.IsWithin(named) {
			p.Folders = append(p.Folders, place.Folder)
		} else {
			p.Unreached[rse] = fmt.Errorf("you have not named the folder of %s: run %s", rse, shell.Command("dapple rse add %s %s", rse, place.Folder))
		}
	}
	return err
}

// Prepare returns the plan for Remove. It returns an error if a closed dataset or a locked rule holds one of the
// files, or if the catalogue would refuse a step.
func (h Host) Prepare(ctx context.Context, files []client.DIDName) (*Plan, error) {
	p, err := h.prepareChange(ctx, files)
	if err != nil {
		return nil, err
	}
	// Ask the collections and not the locks, because a new or stuck rule may have no lock on the file.
	ancestry, checked := locations.NewAncestry(h.API), map[client.DIDName]bool{}
	for dataset, members := range p.members {
		above, err := ancestry.SelfAndAbove(ctx, dataset)
		for i := 0; err == nil && i < len(above); i++ {
			if !checked[above[i]] {
				checked[above[i]], err = true, h.checkUnlocked(ctx, above[i], members[0])
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return p, nil
}

// checkUnlocked refuses to take a file out of a collection that has a locked rule.
func (h Host) checkUnlocked(ctx context.Context, collection, file client.DIDName) error {
	for rule, err := range h.API.RulesOf(ctx, collection) {
		if err != nil {
			return err
		}
		if rule.Locked {
			return Refusal("%s:%s is in %s:%s, which has a locked rule. %s", file.Scope, file.Name, collection.Scope, collection.Name, h.AdviseUnlock(ctx, &rule))
		}
	}
	return nil
}

// prepareChange returns the plan that a removal and a replacement have in common.
func (h Host) prepareChange(ctx context.Context, files []client.DIDName) (*Plan, error) {
	p, err := h.Locate(ctx, files)
	if err != nil {
		return nil, err
	}
	p.members = map[client.DIDName][]client.DIDName{}
	for i := range p.Files {
		file := NameOf(&p.Files[i])
		for dataset, err := range locations.Parents(ctx, h.API, file) {
			if err != nil {
				return nil, err
			}
			p.members[dataset] = append(p.members[dataset], file)
		}
		for rule, err := range h.API.RulesOf(ctx, file) {
			if err != nil {
				return nil, err
			}
			if p.rules = append(p.rules, rule); rule.Locked {
				return nil, Refusal("%s:%s has a locked rule. %s", file.Scope, file.Name, h.AdviseUnlock(ctx, &rule))
			}
		}
	}
	return p, p.checkAllowed(ctx)
}

func (p *Plan) checkAllowed(ctx context.Context) error {
	var needs [][]string // the required permissions: each is an action followed by its arguments
	for rse := range p.originals {
		needs = append(needs, []string{"delete_replicas", rse})
	}
	for rse := range p.copies {
		switch {
		case p.places[rse].Deletable:
		case p.May(ctx, "update_rse", rse):
			return Refusal("movers may not delete the copies at %s. To allow that: %s", rse, shell.Command("dapple rse update %s --delete", rse))
		default:
			return Refusal("movers may not delete the copies at %s. An administrator can allow that", rse)
		}
	}
	if len(p.copies) > 0 {
		needs = append(needs, []string{"set_tombstone"})
	}
	for name := range p.members {
		text := name.Scope + ":" + name.Name
		switch dataset, err := p.API.GetDID(ctx, name); {
		case err != nil:
			return err
		case dataset.Monotonic:
			return Refusal("%s is monotonic, so no file can leave it", text)
		case !dataset.Open && p.May(ctx, "reopen", text):
			return Refusal("%s is closed. To open it: %s", text, shell.Command("dapple did reopen %s", text))
		case !dataset.Open:
			return Refusal("%s is closed", text)
		}
		needs = append(needs, []string{"detach_dids", text})
	}
	me, err := p.API.Whoami(ctx)
	if err != nil {
		return err
	}
	for _, need := range needs {
		if may, err := p.API.May(ctx, me.Account, need[0], need[1:]...); err != nil {
			return err
		} else if !may.Allowed {
			cause := fmt.Sprintf("your account lacks the permission %s, which needs '%s' (see dapple account may)", need[0], may.Permission)
			if need[0] != "detach_dids" {
				cause += ". " + p.adviseInstead(me.Account)
			}
			return newRefusal(&client.Error{Status: http.StatusUnauthorized, Class: "AccessDenied"}, cause)
		}
	}
	return nil
}

// PrepareReplacement returns the plan for replacing the content of files (Plan.Withdraw or Plan.RollBack). It
// returns an error if the catalogue would refuse a step, or if the old copies could not be moved to the trash now.
func (h Host) PrepareReplacement(ctx context.Context, files []client.DIDName) (*Plan, error) {
	p, err := h.prepareChange(ctx, files)
	if err != nil && !errors.Is(err, client.ErrDenied) { // a denial's advice is for deletions
		return nil, err
	}
	// Only an administrator may replace a file's content. Test for that by reading the cluster status, which also
	// needs an administrator.
	if _, err := h.API.ClusterStatus(ctx); errors.Is(err, client.ErrDenied) && len(files) > 0 {
		return nil, newRefusal(&client.Error{Status: http.StatusUnauthorized, Class: "AccessDenied"},
			"only an administrator may replace the content of a file in this way. "+
				"An application can upload the content with dapple put --replace; dapple trash list --json shows where earlier content lies")
	}
	if err != nil {
		return nil, err
	}
	for rse, err := range p.Unreached {
		if p.copies[rse] != nil {
			return nil, Refusal("%v", err)
		}
	}
	paused, err := h.API.DeletionsPaused(ctx)
	switch {
	case paused && len(p.copies) > 0:
		return nil, Refusal("%s", client.PauseAdvice)
	case len(p.rules) > 0:
		return nil, Refusal("%s:%s has a rule of its own. Give the rule to a dataset, and end this one: %s",
			p.rules[0].Scope, p.rules[0].Name, shell.Command("dapple rule update %s --lifetime 1s", p.rules[0].ID))
	}
	return p, err
}
