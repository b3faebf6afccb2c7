package migration

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dapple-catalogue/dapple/client"
)

// outage is a declaration that a replica is temporarily unavailable. Its end time, Ends, is empty if it was read
// from Rucio's API, which does not report it.
type outage struct {
	Scope, Name, RSE, Reason string
	Ends                     string `json:"expires_at"`
}

// readOutages lists a server's declarations that replicas are temporarily unavailable. It returns all of them, and
// for each replica the one that ends last.
func readOutages(ctx context.Context, api *client.Client) (last map[replicaID]outage, all []outage, err error) {
	query := url.Values{"state": {"T"}, "long": {"true"}}
	all, err = client.Collect(client.Lines[outage](ctx, api, []string{"replicas", "bad", "states"}, query, nil))
	last = map[replicaID]outage{}
	for _, o := range all {
		if at := o.replicaID(); !parseTime(o.Ends).Before(parseTime(last[at].Ends)) {
			last[at] = o
		}
	}
	return last, all, err
}

func (o *outage) replicaID() replicaID {
	return replicaID{client.DIDName{Scope: o.Scope, Name: o.Name}, o.RSE}
}

// stateToCopy returns the state that the source's replica want should get at the target.
func (r *fileCopier) stateToCopy(at replicaID, want replica) string {
	end := r.outages[at].Ends
	switch {
	case want.state == stateCopying:
		return stateUnavailable
	case want.state != stateTemporary:
		return want.state
	case hasEnded(end): // the temporary unavailability has expired, so the source is about to make the replica available
		return stateAvailable
	case end == "":
		r.noteInexact(kindReplica, at.String(), "the source does not tell when the temporary unavailability ends: it lasts until you set the state")
	}
	return want.state
}

// compareOutages compares the source catalogue's declarations that replicas are temporarily unavailable (there)
// with those of the target catalogue, including their end times.
func (r *declarationCopier) compareOutages(ctx context.Context, there []outage) error {
	if len(there) == 0 {
		return nil
	}
	here, _, err := readOutages(ctx, r.target)
	if err != nil {
		return targetError(err)
	}
	for _, o := range there {
		at := o.replicaID()
		item := at.String() + " as " + stateTemporary
		is, found := here[at]
		switch {
		case !r.coversScope(o.Scope):
			r.countSkipped(kindDeclaration, item, whyScope)
		case o.Ends == "":
			r.countSkipped(kindDeclaration, item, "the source does not tell its end")
		case hasEnded(o.Ends) || o != r.outages[at]:
			r.countSkipped(kindDeclaration, item, "it has ended, or a later one has replaced it")
		case found && (r.system.rucio || sameTime(is.Ends, o.Ends)):
			r.countCompared(kindDeclaration, 1)
		default:
			r.countCompared(kindDeclaration, 1)
			if err := r.declareOutage(ctx, &o, item); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *declarationCopier) declareOutage(ctx context.Context, o *outage, item string) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (fileData, error) {
		return r.readFiles(ctx, api, []client.DIDName{o.replicaID().file}, false)
	})
	if err != nil {
		return err
	}
	pfn := r.owners.storages[o.RSE].pfn(here.replicas[o.Name][o.RSE].path)
	if pfn == "" || there.replicas[o.Name][o.RSE].state != stateTemporary {
		r.leaveOut(kindDeclaration, item, "the replica is in another state, or the target has no PFN for it")
		return nil
	}
	if r.system.rucio {
		r.noteInexact(kindDeclaration, item, "Rucio lists it when rucio-minos has run")
	} else {
		r.reportDifference(Difference{Kind: kindDeclaration, Item: item, Change: Add})
	}
	body := map[string]any{"pfns": []string{pfn}, "state": stateTemporary, "reason": o.Reason, "expires_at": parseTime(o.Ends).Format("2006-01-02T15:04:05.000000")}
	refused, err := r.sendChanges(ctx, kindDeclaration, item, request{http.MethodPost, []string{"replicas", "bad", "pfns"}, body})
	if refused {
		r.leaveOut(kindDeclaration, item, whyRefused)
	}
	return targetError(err)
}
