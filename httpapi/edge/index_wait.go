package edge

import (
	"context"
)

// WaitApplied waits until this node has applied the Raft log up to index, for at most the timeout Limits.Wait. It
// fails at once if the request's authentication token is invalid or the client has too many requests waiting.
func (req *Request) WaitApplied(index uint64) error {
	if index <= req.Node.reader.AppliedIndex() {
		return nil
	}
	return req.WaitFor(func(context.Context) (uint64, error) { return index, nil })
}

// WaitFor calls find to get a Raft log index, and waits until this node has applied that index. Both steps together
// may take at most Limits.Wait. It fails if the token is invalid or the client has too many requests waiting.
func (req *Request) WaitFor(find func(ctx context.Context) (index uint64, err error)) error {
	client, err := req.identifyWaiter()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(req.Context(), req.Limits().Wait)
	defer cancel()
	index, err := find(ctx)
	if err != nil || index <= req.Node.reader.AppliedIndex() {
		return err
	}
	shares, setting := req.Node.waits, ", half of --max-connections"
	if client == "" {
		client, shares, setting = req.ClientNetwork(), req.Node.anonymousWaits, ""
	}
	if !shares.Take(client, 1) {
		return OverLimit(limitWaits, 0, "too many requests of one client wait for index %d or others; try again later (the limit is %d%s)",
			index, shares.Most, setting)
	}
	defer shares.Release(client, 1)
	return req.Node.waitUntil(ctx, index)
}

// identifyWaiter returns the owner of the request's token, so that requests that wait for a Raft log index can be
// limited per client. It returns "" on a public route, or if this node cannot know the owner yet.
func (req *Request) identifyWaiter() (client string, err error) {
	if req.Route != nil && req.Route.Access == AccessPublic {
		return "", nil
	}
	return req.Node.Authenticator.Prove(req)
}
