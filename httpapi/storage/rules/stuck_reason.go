package rules

import (
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// stuckReason says why a file cannot be copied to an RSE where a rule needs it, and what the user can do about it.
type stuckReason struct {
	// since is the time at which the replica at the copy's destination last changed, in microseconds.
	since        int64
	reason, help string
}

func (s *stuckReason) appendTo(b []byte) []byte {
	b = rucio.AppendJSONTime(append(b, `, "since": `...), s.since)
	b = rucio.AppendJSONString(append(b, `, "reason": `...), s.reason)
	return rucio.AppendJSONString(append(b, `, "help": `...), s.help)
}

// reasonOf returns the current reason why the copy for a stuck lock cannot be made, with advice.
func reasonOf(v state.View, names *rule.Names, r *rule.Rule, l rule.Lock) (s stuckReason, err error) {
	file, err := did.MustLoad(v, l.File)
	if err != nil {
		return s, err
	}
	scope, err := names.Scope(l.File.Scope)
	if err != nil {
		return s, err
	}
	to, err := rse.SharedByID(v, l.RSE)
	if err != nil {
		return s, err
	}
	if i, found := file.Replica(l.RSE); found {
		s.since = file.Replicas[i].Updated
	}
	if !to.AvailableWrite {
		s.reason = to.Name + " cannot be written to"
		s.help = fmt.Sprintf("open it with: %s; or go elsewhere with: %s",
			shell.Command("dapple rse update %s --write", to.Name), shell.Command("dapple rule move %s EXPRESSION", r.IDString()))
		return s, nil
	}
	return s, s.findSource(v, scope+":"+l.File.Name, file, r, l.RSE)
}

// shownSources is the maximum number of unusable source replicas that the explanation of a stuck copy names.
const shownSources = 5

// findSource explains why a copy of a file to the RSE numbered to is stuck. It checks whether each other replica
// could serve as the source, and sets the explanation and the advice in s accordingly.
func (s *stuckReason) findSource(v state.View, name string, file *did.DID, r *rule.Rule, to uint32) error {
	allowed := func(*rse.RSE) bool { return true }
	if r.SourceExpression != "" {
		from, err := rse.ParseExpression(r.SourceExpression)
		allowed = func(element *rse.RSE) bool { return err == nil && from.In(element) }
	}
	var problems []string
	for i := range file.Replicas {
		replica := &file.Replicas[i]
		if replica.RSE == to {
			continue
		}
		from, err := rse.SharedByID(v, replica.RSE)
		if err != nil {
			return err
		}
		problem, help := "", ""
		switch {
		case replica.State != command.StateAvailable:
			problem = fmt.Sprintf("%s has been %s since %s", from.Name, replica.State, rucio.FormatTime(replica.Updated))
			help = fmt.Sprintf("bring %s back; if the file is whole there: %s",
				from.Name, shell.Command("dapple replica state %s %s AVAILABLE", from.Name, name))
		case replica.Claimant != 0:
			problem = "only a stranger has registered the replica at " + from.Name
			help = fmt.Sprintf("let a mover of %s read it, or have the file's owner register it again", from.Name)
		case !from.AvailableRead:
			problem = from.Name + " is closed for reading"
			help = "open it with: " + shell.Command("dapple rse update %s --read", from.Name)
		case !allowed(from):
			problem = fmt.Sprintf("%s has it, but the rule copies only from %s", from.Name, r.SourceExpression)
			help = "make a rule that may copy from there, and delete this one"
		case len(from.ProtocolsFor(rse.OperationRead, rse.DomainAll)) == 0:
			problem = from.Name + " has no protocol for reading"
			help = "add one with: " + shell.Command("dapple rse protocol %s ADDRESS", from.Name)
		default:
			s.reason = "it has not been copied yet, though the file can be read at " + from.Name
			s.help = "it is tried again by itself; at once with: " + shell.Command("dapple rule update %s --retry", r.IDString())
			return nil
		}
		if len(problems) < shownSources {
			problems = append(problems, problem)
		}
		// Show the advice for only one of the unusable source replicas, preferably one in state AVAILABLE.
		if s.help == "" || replica.State == command.StateAvailable {
			s.help = help
		}
	}
	if s.reason = "no source: " + strings.Join(problems, "; "); len(problems) == 0 {
		s.reason, s.help = "no source: no other RSE has the file", "upload the file again, or restore it and register it with: dapple replica add"
	}
	return nil
}
