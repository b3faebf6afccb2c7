package storagecheck

// depth says what the check has compared of a listed file.
type depth int

const (
	depthName depth = iota
	depthSize
	depthChecksum
)

// comparedFiles counts the listed files by the depth of their comparison.
type comparedFiles [depthChecksum + 1]int64

// depthWith returns how far a listed measure can be compared with the catalogue's.
func (m measure) depthWith(known measure) depth {
	switch {
	case m.sharesChecksum(known):
		return depthChecksum
	case m.bytes != "" && known.bytes != "":
		return depthSize
	}
	return depthName
}

// countCompared counts a path once, however many rows it has. It leaves out what Summary.Listed leaves out.
func (c *check) countCompared(e *entry, reached depth) {
	if len(e.stored) > 0 && !inTrash(e.path) {
		c.compared[reached]++
	}
}
