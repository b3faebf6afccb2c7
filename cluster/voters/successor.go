package voters

// Successor returns the best voter to lead after the one with an id. One that may lead comes first, then
// one that has caught up, because a leader serves only when it has applied its log; then the healthiest, then
// a preferred one, and among equals the one that is furthest.
// It returns false if no other can take over.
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
