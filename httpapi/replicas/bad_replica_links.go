package replicas

import (
	"context"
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
	// ctx ends when the client leaves. One odd text can take milliseconds, so each loop over the texts checks it.
	ctx   context.Context
	v     kv.View
	links *linkFinder
	// pfns matches texts as apply does.
	pfns   *did.PFNFinder
	strays *strayCheck
}

// readDeclaredURLs calls read with this node's current state, for a number of texts.
func readDeclaredURLs(req *edge.Request, texts int, read func(d *declaredURLs) error) error {
	_, err := req.ReadLocal(func(v kv.View) (none struct{}, err error) {
		d, err := newDeclaredURLs(req.Context(), v, texts)
		if err != nil {
			return none, err
		}
		return none, read(d)
	})
	return err
}

func newDeclaredURLs(ctx context.Context, v kv.View, texts int) (d *declaredURLs, err error) {
	d = &declaredURLs{ctx: ctx, v: v}
	if d.links, err = newLinkFinder(v, ""); err != nil {
		return nil, err
	}
	if d.pfns, err = did.NewPFNFinder(v); err != nil {
		return nil, err
	}

	d.strays, err = newStrayCheck(v, texts)
	return d, err
}

// withUnmatched calls use if a text of a declaration matches no PFN, with the position of the first one. Unless all is
// set, it considers only the texts that may be links, or whose file apply may guess.
//
// Apply decides on the leader's state, so the node catches up before it calls use. If that fails, the node's own state
// must do, because the leader may accept the declaration all the same.
func withUnmatched(req *edge.Request, texts []string, all bool, use func(d *declaredURLs, first int) error) error {
	if len(texts) == 0 {
		return nil
	}

	var first int
	err := readDeclaredURLs(req, len(texts), func(d *declaredURLs) (err error) {
		first, err = d.firstUnmatched(texts, all)
		return err
	})
	if err != nil {
		return err
	}
	if first == len(texts) {
		return nil
	}

	_ = req.WaitFor(req.Shared.Freshness().ReadIndex)
	return readDeclaredURLs(req, len(texts), func(d *declaredURLs) error { return use(d, first) })
}

// firstUnmatched returns the position of the first text that matches no PFN, or len(texts). Unless all is set, it looks
// up only the texts that may be links, or whose file apply may guess.
func (d *declaredURLs) firstUnmatched(texts []string, all bool) (int, error) {
	for i, text := range texts {
		if err := d.ctx.Err(); err != nil {
			return 0, err
		}

		if !all && !mayBeLink(text, d.links.placesOf(text)) {
			mayGuess, err := d.mayGuess(text)
			if err != nil {
				return 0, err
			}
			if !mayGuess {
				continue
			}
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
	if isAboutTheText(err) {
		return true, nil
	}
	if err != nil {
		return false, err
	}

	isGuess, err := d.isGuess(text, match)
	if err != nil {
		return false, err
	}
	if isGuess {
		return false, nil
	}
	if !match.Exists || !mayBeMisread(text) {
		return match.Exists, nil
	}

	other, err := d.links.correct(text, did.FullName{Scope: match.Scope, Name: match.Name})
	return other == nil, err
}

// mayGuess reports whether apply's match for a text can be a guess. It looks up no file.
func (d *declaredURLs) mayGuess(text string) (bool, error) {
	if d.strays.mayStray(text) {
		return true, nil
	}
	return d.pfns.MayGuess(text)
}

// isGuess reports whether apply's match for a text is a guess. A match that strays counts as one.
func (d *declaredURLs) isGuess(text string, match did.PFNMatch) (bool, error) {
	if match.IsGuess() {
		return true, nil
	}
	if !match.Exists {
		return false, nil
	}
	return d.strays.strays(text, did.FullName{Scope: match.Scope, Name: match.Name})
}

// guessOf returns apply's match for a text if that match is a guess, and nil otherwise.
func (d *declaredURLs) guessOf(text string) (*did.PFNMatch, error) {
	mayGuess, err := d.mayGuess(text)
	if err != nil {
		return nil, err
	}
	if !mayGuess {
		return nil, nil
	}

	match, _, err := d.pfns.FindOnly(text)
	switch {
	case command.CodeOf(err) == command.CodeAmbiguousPFN: // apply refuses the text too
		return nil, nil
	case err != nil:
		return nil, err
	}

	isGuess, err := d.isGuess(text, match)
	if !isGuess {
		return nil, err
	}
	return &match, nil
}

// isAboutTheText reports whether an error of did.PFNFinder concerns the text, and not the store.
func isAboutTheText(err error) bool { return err != nil && command.CodeOf(err) != command.CodeInternal }

// linkOf returns the replica that a text names as a link, or nil if the text is a PFN or names nothing.
func (d *declaredURLs) linkOf(text string) (*linkedReplica, error) {
	if err := d.ctx.Err(); err != nil {
		return nil, err
	}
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

// translateBadPFNs replaces the links in a command with PFNs. It removes and counts the texts for which apply would guess
// an existing replica.
func translateBadPFNs(req *edge.Request, c *command.DeclareBadPFNs) (withheld int, err error) {
	err = withUnmatched(req, c.Pfns, false, func(d *declaredURLs, first int) error {
		checker, err := did.NewPFNFinder(d.v) // has a search budget of its own
		if err != nil {
			return err
		}

		kept := slices.Clone(c.Pfns[:first])
		for _, text := range c.Pfns[first:] {
			pfn, isKept, err := d.translateBadPFN(checker, text, command.BadState(c.State))
			if err != nil {
				return err
			}
			if isKept {
				kept = append(kept, pfn)
			}
		}

		withheld = len(c.Pfns) - len(kept)
		c.Pfns = kept
		return nil
	})
	return withheld, err
}

// translateBadPFN returns the text that the command gets for a client's text, or false if it must get none.
func (d *declaredURLs) translateBadPFN(checker *did.PFNFinder, text string, state command.BadState) (pfn string, isKept bool, err error) {
	replica, err := d.linkOf(text)
	if err != nil {
		return "", false, err
	}

	pfn, err = pfnToDeclare(checker, replica, state)
	if err != nil {
		return "", false, err
	}
	if pfn != "" {
		return pfn, true, nil
	}

	guess, err := d.guessOf(text)
	switch {
	case err != nil:
		return "", false, err
	case guess == nil || !guess.Exists: // apply stores the text as an unknown PFN
		return text, true, nil
	case state == command.BadStateLost: // as apply refuses any unknown PFN
		return "", false, command.Errorf(command.CodeInvalidValue, "PFN '%.256s' cannot be declared LOST: it is no replica of a file that is lost", text)
	}
	return "", false, nil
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
		if err != nil && !isAboutTheText(err) {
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

// translate replaces the PFNs with replicas if one of them is a link, or if apply would guess its file. allowsStrange is
// set if apply accepts a text that belongs to no RSE.
func (t *declaration) translate(req *edge.Request, allowsStrange bool) error {
	if req.Confined {
		return t.translateConfined(req)
	}

	return withUnmatched(req, t.pfns, false, func(d *declaredURLs, first int) error {
		var (
			linked   = make([]*linkedReplica, len(t.pfns))
			links    []string
			others   = slices.Clone(t.pfns[:first])
			hasGuess bool
		)
		for i := first; i < len(t.pfns); i++ {
			replica, err := d.linkOf(t.pfns[i])
			if err != nil {
				return err
			}
			if replica != nil {
				linked[i], links = replica, append(links, t.pfns[i])
				continue
			}

			guess, err := d.guessOf(t.pfns[i])
			if err != nil {
				return err
			}
			hasGuess = hasGuess || guess != nil
			others = append(others, t.pfns[i])
		}
		if len(links) == 0 && !hasGuess {
			return nil
		}

		named, err := d.nameReplicas(t.pfns, linked)
		if err != nil && !isAboutTheText(err) {
			return err
		}

		hasStrange := len(named.strange) > 0 && !allowsStrange
		if isAboutTheText(err) || hasStrange || hasMixedSchemes(others) {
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
func (d *declaredURLs) nameReplicas(texts []string, linked []*linkedReplica) (declaration, error) {
	finder, err := did.NewPFNFinder(d.v) // has a search budget of its own
	if err != nil {
		return declaration{}, err
	}

	named := declaration{reworded: map[resultItem][]string{}}
	seen := map[string]bool{}
	for i, text := range texts {
		if err := d.ctx.Err(); err != nil {
			return declaration{}, err
		}

		var match did.PFNMatch
		found, isGuess := true, false
		if replica := linked[i]; replica != nil {
			match = did.PFNMatch{RSE: replica.rse, Scope: replica.Scope, Name: replica.Name}
		} else if match, found, err = finder.FindOnly(text); err != nil {
			return declaration{}, err
		} else if isGuess, err = d.isGuess(text, match); err != nil {
			return declaration{}, err
		}

		switch {
		case !found:
			named.strange = append(named.strange, text)
		case seen[text]:
		case isGuess:
			named.addUnknown(text, match)
		default:
			named.add(text, match)
		}
		seen[text] = true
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
	reword(labelOf(match.Scope, match.Name), unknownReplica)
	reword(match.Scope+":"+match.Name, "Already declared")
	reword(match.Scope+":"+match.Name, "Being deleted")
}

// addUnknown adds a text whose match is a guess. The command names a file without a name instead, which cannot exist. So
// apply still checks the permission at that RSE, and reports an unknown replica.
func (t *declaration) addUnknown(text string, guess did.PFNMatch) {
	t.replicas = append(t.replicas, &command.ReplicaAt{Scope: guess.Scope, Rse: guess.RSE.Name})

	label := labelOf(guess.Scope, guess.Name)
	if guess.Exists { // that name would look like a mistake
		label = text
	}

	item := resultItem{guess.RSE.Name, labelOf(guess.Scope, "") + " " + unknownReplica}
	t.reworded[item] = append(t.reworded[item], label+" "+unknownReplica)
}

const unknownReplica = "Unknown replica"

// labelOf returns the text by which apply names a file whose replica is unknown.
func labelOf(scope, name string) string { return fmt.Sprintf("(%s, '%s')", scope, name) }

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
