package httpapi

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// declaredURLs sorts the texts of a declaration into PFNs, links, and texts that match nothing.
type declaredURLs struct {
	v     kv.View
	links *linkFinder
	// pfns matches texts as apply does.
	pfns *did.PFNFinder
}

// readDeclaredURLs calls read with this node's current state.
func readDeclaredURLs(req *edge.Request, read func(d *declaredURLs) error) error {
	_, err := edge.ReadLocal(req, func(v kv.View) (none struct{}, err error) {
		d := &declaredURLs{v: v}
		if d.links, err = newLinkFinder(v, ""); err != nil {
			return none, err
		}
		if d.pfns, err = did.NewPFNFinder(v); err != nil {
			return none, err
		}
		return none, read(d)
	})
	return err
}

// withUnmatched calls use if a text of a declaration matches no PFN, with the position of the first one. Unless all is
// set, it considers only the texts that may be links.
//
// Apply decides on the leader's state, so the node catches up before it calls use. If that fails, the node's own state
// must do, because the leader may accept the declaration all the same.
func withUnmatched(req *edge.Request, texts []string, all bool, use func(d *declaredURLs, first int) error) error {
	if req.Confined || len(texts) == 0 { // apply refuses the PFNs of a confined account
		return nil
	}

	var first int
	err := readDeclaredURLs(req, func(d *declaredURLs) (err error) {
		first, err = d.firstUnmatched(texts, all)
		return err
	})
	if err != nil {
		return err
	}
	if first == len(texts) {
		return nil
	}

	_ = req.WaitFor(req.Node.Freshness().ReadIndex)
	return readDeclaredURLs(req, func(d *declaredURLs) error { return use(d, first) })
}

// firstUnmatched returns the position of the first text that matches no PFN, or len(texts). Unless all is set, it looks
// up only the texts that may be links.
func (d *declaredURLs) firstUnmatched(texts []string, all bool) (int, error) {
	for i, text := range texts {
		if !all && !mayBeLink(text, d.links.placesOf(text)) {
			continue
		}

		matches, err := d.matchesPFN(text)
		if err != nil {
			return 0, err
		}
		if !matches {
			return i, nil
		}
	}
	return len(texts), nil
}

// matchesPFN reports whether apply finds the right replica for a text, or refuses the text. Neither may be translated.
func (d *declaredURLs) matchesPFN(text string) (bool, error) {
	for _, place := range d.links.placesOf(text) { // this is faster, and enough for a PFN as it is listed
		if !place.isPFN(text) {
			continue
		}
		_, found, err := d.links.replicaAt(place)
		if err != nil {
			return false, err
		}
		if found {
			return true, nil
		}
	}

	match, _, err := d.pfns.FindOnly(text)
	if command.CodeOf(err) == command.CodeTooManyItems { // the search budget is spent, as apply's would be
		return false, err
	}
	if isRefusal(err) {
		return true, nil
	}
	if !match.Exists || !mayBeMisread(text) {
		return match.Exists, err
	}

	other, err := d.links.correct(text, did.FullName{Scope: match.Scope, Name: match.Name})
	return other == nil, err
}

// isRefusal reports whether an error of did.PFNFinder concerns the text, and not the store.
func isRefusal(err error) bool { return err != nil && command.CodeOf(err) != command.CodeInternal }

// linkOf returns the replica that a text names as a link, or nil if the text is a PFN or names nothing.
func (d *declaredURLs) linkOf(text string) (*linkedReplica, error) {
	if !mayBeLink(text, d.links.placesOf(text)) {
		return nil, nil
	}

	isPFN, err := d.matchesPFN(text)
	if err != nil {
		return nil, err
	}
	if isPFN {
		return nil, nil
	}
	return d.links.find(text)
}

// translateBadPFNs replaces the links in a command with PFNs.
func translateBadPFNs(req *edge.Request, c *command.DeclareBadPFNs) error {
	return withUnmatched(req, c.Pfns, false, func(d *declaredURLs, first int) error {
		checker, err := did.NewPFNFinder(d.v) // has a search budget of its own
		if err != nil {
			return err
		}

		for i := first; i < len(c.Pfns); i++ {
			replica, err := d.linkOf(c.Pfns[i])
			if err != nil {
				return err
			}

			pfn, err := pfnToDeclare(checker, replica, command.BadState(c.State))
			if err != nil {
				return err
			}
			if pfn != "" {
				c.Pfns[i] = pfn
			}
		}
		return nil
	})
}

// pfnToDeclare returns a PFN for which apply finds only this replica. It returns "" if there is no replica or no such PFN.
func pfnToDeclare(checker *did.PFNFinder, replica *linkedReplica, state command.BadState) (string, error) {
	if replica == nil {
		return "", nil
	}
	if state == command.BadStateLost && !replica.isLost { // apply refuses this, and must quote the client's text
		return "", nil
	}

	for i := range replica.rse.Protocols {
		pfn := replica.rse.Protocols[i].PFN(replica.path)
		match, _, err := checker.FindOnly(pfn)
		if err != nil && !isRefusal(err) {
			return "", err
		}
		if match.Exists && replica.is(match.RSE, match.Scope, match.Name) {
			return pfn, nil
		}
	}
	return "", nil
}

// declaration holds the replicas that a request declares bad or suspicious. If the request has a link, the command names
// all replicas by DID and RSE, because apply refuses PFNs of different schemes.
type declaration struct {
	pfns     []string
	replicas []*command.ReplicaAt
	// strange lists the texts that belong to no RSE, and that the command has left out.
	strange []string
	// reworded has the items that replace an item of the command's result, so that the response has the client's texts.
	reworded map[resultItem][]string
}

// resultItem is one entry in the list of the replicas that were not declared.
type resultItem struct{ rse, text string }

// translate replaces the PFNs with replicas if one of them is a link. allowsStrange is set if apply accepts a text that
// belongs to no RSE.
func (t *declaration) translate(req *edge.Request, allowsStrange bool) error {
	return withUnmatched(req, t.pfns, false, func(d *declaredURLs, first int) error {
		var (
			linked = make([]*linkedReplica, len(t.pfns))
			links  []string
			others = slices.Clone(t.pfns[:first])
		)
		for i := first; i < len(t.pfns); i++ {
			replica, err := d.linkOf(t.pfns[i])
			if err != nil {
				return err
			}
			if replica == nil {
				others = append(others, t.pfns[i])
			} else {
				linked[i], links = replica, append(links, t.pfns[i])
			}
		}
		if len(links) == 0 {
			return nil
		}

		named, err := nameReplicas(d.v, t.pfns, linked)
		if err != nil && !isRefusal(err) {
			return err
		}

		hasStrange := len(named.strange) > 0 && !allowsStrange
		if isRefusal(err) || hasStrange || hasMixedSchemes(others) {
			t.pfns = slices.Concat(others, links) // apply refuses these, and names the first text that it cannot use
		} else {
			*t = named
		}
		return nil
	})
}

func hasMixedSchemes(pfns []string) bool {
	schemeOf := func(pfn string) string {
		scheme, _, _ := strings.Cut(pfn, ":")
		return scheme
	}
	return slices.ContainsFunc(pfns, func(pfn string) bool { return schemeOf(pfn) != schemeOf(pfns[0]) })
}

// nameReplicas returns a declaration that names the replicas of texts by DID and RSE. linked has the replica of each
// text that is a link.
func nameReplicas(v kv.View, texts []string, linked []*linkedReplica) (declaration, error) {
	finder, err := did.NewPFNFinder(v)
	if err != nil {
		return declaration{}, err
	}

	named := declaration{reworded: map[resultItem][]string{}}
	seen := map[string]bool{}
	for i, text := range texts {
		var match did.PFNMatch
		found := true
		if replica := linked[i]; replica != nil {
			match = did.PFNMatch{RSE: replica.rse, Scope: replica.Scope, Name: replica.Name}
		} else if match, found, err = finder.FindOnly(text); err != nil {
			return declaration{}, err
		}

		switch {
		case !found:
			named.strange = append(named.strange, text)
		case !seen[text]:
			seen[text] = true
			named.add(text, match)
		}
	}
	return named, nil
}

// add adds the replica of a text. At a non-deterministic RSE, the response quotes the text instead of the file's name.
func (t *declaration) add(text string, match did.PFNMatch) {
	t.replicas = append(t.replicas, &command.ReplicaAt{Scope: match.Scope, Name: match.Name, Rse: match.RSE.Name})
	if match.RSE.Deterministic {
		return
	}

	reword := func(label, reason string) {
		item := resultItem{match.RSE.Name, label + " " + reason}
		t.reworded[item] = append(t.reworded[item], text+" "+reason)
	}
	reword(fmt.Sprintf("(%s, '%s')", match.Scope, match.Name), "Unknown replica")
	reword(match.Scope+":"+match.Name, "Already declared")
	reword(match.Scope+":"+match.Name, "Being deleted")
}

// notDeclared returns the items of the response by RSE, given those of the command's result.
func (t *declaration) notDeclared(result *command.NotDeclared) map[string][]string {
	byRSE := map[string][]string{}
	if len(t.strange) > 0 {
		byRSE["unknown"] = t.strange
	}

	for _, r := range result.Rses {
		for _, item := range r.Items {
			items, isReworded := t.reworded[resultItem{r.Rse, item}]
			if !isReworded {
				items = []string{item}
			}
			byRSE[r.Rse] = append(byRSE[r.Rse], items...)
		}
	}
	return byRSE
}
