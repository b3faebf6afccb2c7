// Package admission decides what a node must prove to join a cluster, and what a member must prove to change its address.
package admission

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// Security names the method by which the nodes of a cluster authenticate each other. At most one field is set.
// If none is, only processes of the same host reach the nodes.
type Security struct {
	Key, Certificates bool
	// Open is set if the operator lets every node in (--cluster-insecure).
	Open bool
}

// Proof holds the facts that the connection of a joining node has proved.
type Proof struct {
	// Self is set if the connection shows that the node is an existing member of this cluster, with the server id
	// that its request names.
	Self bool `json:"self,omitempty"`
	// Listed is set if the node's certificate is for a host that the contacted member knows, or has a name that
	// matches --cluster-tls-names.
	Listed bool `json:"listed,omitempty"`
	// Covers lists the addresses, of the members and of the node itself, for which the node's certificate is
	// valid.
	Covers []string `json:"covers,omitempty"`
}

// Applicant is a node that asks to join or to change its address.
type Applicant struct {
	Name, Address string
	HasToken      bool
	Proof         Proof
}

// Join returns an error if a node may not become a member, and reports whether the node must spend a join token.
// replaces lists the addresses of earlier members with the node's name. A node may join while a cluster without
// certificates is forming, or with a join token, or with a certificate for a known or allowed host (Proof.Listed) that
// is valid for its own address and all of replaces. Any node may join an open cluster.
func (s Security) Join(n Applicant, replaces []string, forming bool) (useToken bool, err *command.Error) {
	all := append(slices.Clone(replaces), n.Address)
	isFor := n.Proof.Listed && !slices.ContainsFunc(all, func(a string) bool { return !slices.Contains(n.Proof.Covers, a) })
	isFirstNode := forming && !s.Certificates
	if s.Open || isFirstNode || isFor {
		return false, nil
	}
	if err := s.Certificate(n); err != nil {
		return false, err // a join token cannot make up for a wrong certificate
	}
	switch {
	case n.HasToken:
		return true, nil
	case !s.Certificates:
		return false, command.Errorf(command.CodeAccessDenied, "a new member needs a join token: make one with 'dapple join-token' and give it to the node")
	}
	return false, command.Errorf(command.CodeAccessDenied, "a new member needs a certificate that matches --cluster-tls-names, or a join token")
}

// Move returns an error if a member may not change its address, and reports whether the change uses up the
// member's join token.
func (s Security) Move(n Applicant) (useToken bool, err *command.Error) {
	if s.Open {
		return false, nil
	}
	if err := s.Certificate(n); err != nil || n.Proof.Self {
		return false, err
	}
	if n.HasToken {
		return true, nil
	}
	return false, command.Errorf(command.CodeAccessDenied, "%s has moved to %s, and its certificate does not say that it is %[1]s: "+
		"give it one from '%[3]s', or a join token from 'dapple join-token'", n.Name, n.Address, shell.Command("dapple tls node %s", n.Name))
}

// Certificate returns an error if the cluster uses certificates, and the node's certificate is not valid for
// its address.
func (s Security) Certificate(n Applicant) *command.Error {
	if !s.Certificates || slices.Contains(n.Proof.Covers, n.Address) {
		return nil
	}
	return command.Errorf(command.CodeAccessDenied, "the certificate is not for %s and does not match --cluster-tls-names, which a join token does not replace", n.Address)
}

// WhyNotYet explains why a join request has failed, with a phrase such as "knows no leader yet". The caller prints
// it after the name of the member that was contacted.
func WhyNotYet(err error) string {
	var refused *command.Error
	switch {
	case !errors.As(err, &refused):
		return "does not answer"
	case refused.Message != "":
		return "says: " + refused.Message
	case refused.Code == command.CodeNoLeader:
		return "knows no leader yet"
	case refused.Code == command.CodeNotLeader:
		return "does not lead any more"
	case refused.Code == command.CodeNotReady:
		return "has not caught up as the new leader yet"
	default:
		return "refuses: " + refused.Code.String()
	}
}

// Removed returns the message for a node that was removed or replaced, and so cannot rejoin with its data
// folder.
func Removed(name, serverID string, replaced bool) string {
	if replaced {
		return fmt.Sprintf("%s was replaced by a later incarnation of node %s; this data folder is of no more use", serverID, name)
	}
	return fmt.Sprintf("%s was removed from the cluster; to join again as a new member, it needs an empty data folder", serverID)
}
