package voters

import "slices"

// BrokenLink is a direction between two voters in which no new connection can be opened.
type BrokenLink struct {
	From, To string // server ids
	Cause    string
}

// Unlinked returns by how much broken links lower the number of voters that may fail, at most down to 0.
//
// An election is sure to have a winner only among a majority whose voters all reach each other. One well-connected
// voter is not enough, because the others refuse it their votes if its log is shorter. So the result is the smallest
// number of writing voters without which no broken link is left.
func Unlinked(all []Server, broken []BrokenLink) int {
	for _, s := range all {
		if !s.Voter || !s.Writes() {
			broken = linksWithout(broken, s.ID)
		}
	}
	return fewestEnds(broken, CountOf(all).Tolerance())
}

// fewestEnds returns the smallest number of voters that include one end of each link, or most if that is less.
func fewestEnds(links []BrokenLink, most int) int {
	if len(links) == 0 || most <= 0 {
		return 0
	}
	return 1 + min(fewestEnds(linksWithout(links, links[0].From), most-1), fewestEnds(linksWithout(links, links[0].To), most-1))
}

func linksWithout(links []BrokenLink, id string) []BrokenLink {
	return slices.DeleteFunc(slices.Clone(links), func(l BrokenLink) bool { return l.From == id || l.To == id })
}
