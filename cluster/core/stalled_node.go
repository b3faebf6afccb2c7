package core

// hasResigned reports whether this node has given up the leadership of its current term, although Raft cannot step
// down while it writes. It must then send nothing more: a disk that returns during the successor's election would give
// the voters longer logs, and they would refuse their votes.
func (c *Core) hasResigned() bool {
	term := c.Resigned.Load()
	return term > 0 && term == c.Raft().CurrentTerm()
}

// reportMissedLeaders sends a View for each leader whose heartbeat Raft cannot handle because a write to the log hangs.
// It runs until the node ends.
func (c *Core) reportMissedLeaders(to chan<- View) {
	trans := c.Raft().trans
	for {
		select {
		case beat := <-trans.LaterLeaders():
			if !c.missesTerm(beat.Term) {
				continue
			}
			select {
			case to <- View{Term: beat.Term, Stalled: true, LeaderID: string(beat.ID), LeaderAddr: string(trans.DecodePeer(beat.Addr))}:
			case <-c.Ctx.Done():
			}
		case <-c.Ctx.Done():
			return
		}
	}
}

// missesTerm waits until Raft has reached a term, or a stall keeps it from doing so, and then returns true. Unless the
// node has resigned, one write must last throughout a wait, so that a busy or a paused node refuses no reads.
func (c *Core) missesTerm(term uint64) bool {
	wait := c.scaleTimeout(usualSilence)
	for c.Raft().CurrentTerm() < term {
		if c.hasResigned() {
			return true
		}
		if !c.Sleep(wait, nil) {
			return false
		}
		if c.Store.Hanging() >= wait {
			return true
		}
	}
	return false
}
