package auth

import "time"

// Tokens are issued and checked by the time of the cluster, so one wrong clock neither ends nor extends them.

// clusterTime returns the time of the cluster.
func (t *tokens) clusterTime() time.Time {
	now, _, _ := t.node.CheckTime()
	return now
}

// mayIssue returns an error if this node must not issue or renew tokens, because its clock is wrong.
func (t *tokens) mayIssue() error {
	_, _, err := t.node.CheckTime()
	return err
}

// outside converts a time of the cluster for clients and issuers. The two differ only while a single voter
// holds its time back. Its clock may be right then, and clients would discard a token that seems to have expired.
func (t *tokens) outside(at time.Time) time.Time {
	_, held, _ := t.node.CheckTime()
	return at.Add(held)
}

// outsideNow returns the time by which certificates, cookies and the tokens of other issuers are judged.
func (t *tokens) outsideNow() time.Time { return t.outside(t.now()) }
