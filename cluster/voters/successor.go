package voters

// Successor returns the best voter to take over from the leader with an id, or false if no voter can. It
// prefers, in this order: a voter that may lead, one that has applied its log and so can serve at once, the
// healthiest, a preferred leader, and the one with the highest applied index.
func Successor(servers []Server, leader string) (best Server, found bool) {
	for _, s := range servers {
		if !s.Voter || !s.Commits() || s.ID == leader {
			continue
		}
		if !found || s.leadsBetter(best) {
			best, found = s, true
		}
	}
	return best, found
}

func (s Server) leadsBetter(than Server) bool {
	switch {
	case s.Leads() != than.Leads():
		return s.Leads()
	case s.CaughtUp != than.CaughtUp:
		return s.CaughtUp
	case s.Grade != than.Grade:
		return s.Grade > than.Grade
	case s.Preferred != than.Preferred:
		return s.Preferred
	}
	return s.Applied > than.Applied
}
