package members

import (
	"crypto/sha256"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/command"
)

// JoinFlags returns the flags with which a new node is started, as admission.Flags does.
func (m *Members) JoinFlags() []string {
	return admission.Flags(m.Config.Settings, m.Config.TLS, m.Config.Key, m.Config.Insecure)
}

// security returns the method by which the nodes of this cluster authenticate each other.
func (m *Members) security() admission.Security {
	return admission.Security{Key: m.Config.Key != nil, Certificates: m.Config.TLS != nil}
}

// consent returns why a node may not become a member in place of earlier incarnations, and whether
// a join token has to be used for it. m.membership is held.
func (m *Members) consent(q join.Request, old []raft.Server) (token bool, err *command.Error) {
	var replaces []string
	for _, s := range old {
		replaces = append(replaces, string(s.Address))
	}
	token, err = m.security().Join(q.Asker(), replaces, m.votersToBe() < m.FirstVoters())
	if token {
		err = m.checkToken(q)
	}
	return token, err
}

// votersToBe counts the members without those that stay learners.
func (m *Members) votersToBe() (count int) {
	for _, s := range m.watch.Members() {
		if s.Voter || s.Stays == "" {
			count++
		}
	}
	return count
}

// consentAgain returns why a server that is a member at that address is not told so once more. It
// may not have had the answer, and so not know the cluster's id yet.
func (m *Members) consentAgain(q join.Request) *command.Error {
	if q.Proof.Self {
		return nil
	}
	return m.security().Certificate(q.Asker())
}

// consentAddress returns why a node may not take the address of a member to another place.
func (m *Members) consentAddress(q join.Request) *command.Error {
	token, err := m.security().Move(q.Asker())
	if !token {
		return err
	}
	if err := m.checkToken(q); err != nil {
		return err
	}
	return m.useToken(q)
}

// checkToken returns why a join token does not let a server in, as the state of this leader has it,
// so that wrong ones do not fill the log.
func (m *Members) checkToken(q join.Request) *command.Error {
	if m.Config.CheckJoinToken == nil {
		return command.Errorf(command.CodeAccessDenied, "join tokens are not taken here")
	}
	if err := m.Config.CheckJoinToken(sha256.Sum256([]byte(q.Token)), q.ServerID); err != nil {
		return command.Errorf(command.CodeAccessDenied, "%v", err)
	}
	return nil
}

// useToken lets a server in by a join token, once.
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
