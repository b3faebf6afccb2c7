package watch

import (
	"context"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
)

// The leader's health polls show only which members the leader itself can dial. Before a working leader transfers
// its leadership because it cannot dial some of them, it asks each voter which others that voter can dial.
// Otherwise the next leader could have the same problem and transfer the leadership again.

// dialReport is a member's response to a poll that asks it to dial the other voters.
type dialReport struct {
	// Failed are the server ids of the voters that did not respond.
	Failed []string `json:"failed,omitempty"`
}

// dialVoters calls all other voters concurrently, and reports which of them did not respond.
func (w *Watcher) dialVoters(ctx context.Context) *dialReport {
	var report dialReport
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, s := range w.Members() {
		if !s.Voter || s.ID == w.ServerID() {
			continue
		}
		asking.Go(func() {
			var a PollMessage
			if code, err := w.AskMember(ctx, s.ID, core.MethodPoll, nil, &a); err != nil || code != command.CodeOK || a.ServerID != s.ID {
				mu.Lock()
				defer mu.Unlock()
				report.Failed = append(report.Failed, s.ID)
			}
		})
	}
	asking.Wait()
	return &report
}

// dialSurvey has an entry for each voter that has responded, by server id: the voters that it cannot dial.
type dialSurvey map[string][]string

// surveyDials asks each responsive voter which other voters it can connect to.
func (w *Watcher) surveyDials(epoch context.Context, all []voters.Server) dialSurvey {
	limit := core.AskTime
	for _, s := range all {
		limit = max(limit, w.TimeFor(s.ID, core.AskTime))
	}
	// The timeout is three times the limit of one call. It covers this node's call to each voter, and the calls that
	// the voter then makes to test its connections to the other voters.
	ctx, cancel := context.WithTimeout(epoch, 3*limit)
	defer cancel()
	survey := dialSurvey{w.ServerID(): nil}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, s := range all {
		if !s.Voter || !s.Answers() || s.ID == w.ServerID() {
			continue
		}
		asking.Go(func() {
			a := PollMessage{Dialled: &dialReport{}}
			code, err := w.AskMemberLong(ctx, s.ID, core.MethodPoll, pollQuestion{Dial: true}, &a)
			if err == nil && code == command.CodeOK && a.ServerID == s.ID && a.Dialled != nil {
				mu.Lock()
				defer mu.Unlock()
				survey[s.ID] = a.Dialled.Failed
			}
		})
	}
	asking.Wait()
	return survey
}

// countConnected counts the voters that have a working connection in both directions with the voter id, including
// that voter itself.
func (d dialSurvey) countConnected(id string) (count int) {
	own, answered := d[id]
	if !answered {
		return 0
	}
	for other, failed := range d {
		if other == id || !slices.Contains(failed, id) && !slices.Contains(own, other) {
			count++
		}
	}
	return count
}

// bestConnected returns the candidate for leadership that is connected with the most voters. It breaks ties by
// fitness to lead (voters.Successor). It returns false if no candidate is connected with atLeast voters.
func (d dialSurvey) bestConnected(candidates []voters.Server, atLeast int) (voters.Server, bool) {
	for _, s := range candidates {
		atLeast = max(atLeast, d.countConnected(s.ID))
	}
	return voters.Successor(slices.DeleteFunc(slices.Clone(candidates), func(s voters.Server) bool { return d.countConnected(s.ID) < atLeast }), "")
}
