package members

import (
	"crypto/sha256"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/command"
)

// JoinFlags returns the command-line flags that a new node needs to connect to the members and to have the same settings.
func (m *Members) JoinFlags() []string {
	return admission.Flags(m.Config.Settings, m.Config.TLS, m.Config.Key, m.Config.Insecure)
}

// securityMode returns the method by which the nodes of this cluster authenticate each other.
func (m *Members) securityMode() admission.Security {
	if m.Config.IsProtected() {
		return admission.Security{Key: m.Config.Key != nil, Certificates: m.Config.TLS != nil}
	}
	return admission.Security{Open: m.Config.Insecure}
}

// authorizeJoin returns an error if a node may not become a member. old lists the members that it would replace:
// the same node under earlier server ids. authorizeJoin also reports whether the join uses up a join token. The
// caller holds the lock m.membership.
func (m *Members) authorizeJoin(q join.Request, old []raft.Server) (token bool, err *command.Error) {
	var replaces []string
	for _, s := range old {
		replaces = append(replaces, string(s.Address))
	}
	token, err = m.securityMode().Join(q.Asker(), replaces, m.votersToBe() < m.FirstVoters())
	if token {
		err = m.checkToken(q)
	}
	return token, err
}

// votersToBe counts the voters, and the learners that will be promoted.
func (m *Members) votersToBe() (count int) {
	for _, s := range m.watch.Members() {
		if s.Voter || s.Stays == "" {
			count++
		}
	}
	return count
}

// authorizeRepeatedJoin authorizes a join request from a server that is already a member at the requested address.
// The server may have missed the response to its first request, which carries the cluster id. So it need not know
// that id, and the key or a certificate is enough. Without these, a request may be from any process of the host. It
// cannot be from a voter, which has received that response.
func (m *Members) authorizeRepeatedJoin(q join.Request, member raft.Server) *command.Error {
	if q.Proof.Self {
		return nil
	}

	security := m.securityMode()
	if security == (admission.Security{}) && member.Suffrage == raft.Voter {
		return command.Errorf(command.CodeAccessDenied, "%s is a voter, and this node does not show that it is that voter", q.Name)
	}
	return security.Certificate(q.Asker())
}

// authorizeMove returns an error if a member may not change its address. It uses up the request's join token
// if the change needs one.
func (m *Members) authorizeMove(q join.Request) *command.Error {
	token, err := m.securityMode().Move(q.Asker())
	if !token {
		return err
	}
	if err := m.checkToken(q); err != nil {
		return err
	}
	return m.useToken(q)
}

// checkToken returns an error if this leader's state says that a join token does not admit a server. The
// check keeps invalid tokens out of the log.
func (m *Members) checkToken(q join.Request) *command.Error {
	if m.Config.CheckJoinToken == nil {
		return command.Errorf(command.CodeAccessDenied, "join tokens are not taken here")
	}
	if err := m.Config.CheckJoinToken(sha256.Sum256([]byte(q.Token)), q.ServerID); err != nil {
		return command.Errorf(command.CodeAccessDenied, "%v", err)
	}
	return nil
}

// useToken marks the request's join token as used with a command in the Raft log, so that the token admits only one
// server.
func (m *Members) useToken(q join.Request) *command.Error {
	digest := sha256.Sum256([]byte(q.Token))
	payload, err := proto.Marshal(&command.UseJoinToken{Digest: digest[:], ServerId: q.ServerID})
	if err != nil {
		return command.Errorf(command.CodeInternal, "%v", err)
	}
	r, failure := m.write.ApplyDirect(command.Command{Type: command.TypeUseJoinToken, Payload: payload})
	switch {
	case failure != nil:
		return failure
	case r.Code != command.CodeOK:
		return command.Errorf(command.CodeAccessDenied, "%s", r.Message)
	}
	m.Log.Info("a join token was used", "node", q.ServerID, "address", q.Address)
	return nil
}
