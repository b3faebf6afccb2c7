package join

import "context"

// Addresses returns the addresses at which this node looks for other nodes, members or not.
func (j *Joiner) Addresses(ctx context.Context) []string { return j.book.All(ctx) }
