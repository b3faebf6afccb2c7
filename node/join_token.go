package node

import (
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// joinToken returns the node's join token, "" for none. The file is read at each try to join.
func (c Config) joinToken() (string, error) {
	if c.JoinTokenFile == "" {
		return c.JoinToken, nil
	}
	b, err := textfile.Read(c.JoinTokenFile)
	if err != nil {
		return "", fmt.Errorf("join token: %w", err)
	}
	return strings.TrimSpace(string(b)), nil
}

// checkJoinToken returns an error unless the join token with this digest lets the server join the cluster,
// according to this node's copy of the replicated state.
func (n *Node) checkJoinToken(digest [32]byte, serverID string) error {
	v, err := n.machine.View()
	if err != nil {
		return err
	}
	err = account.CheckJoinToken(v, digest[:], serverID, n.cluster.Now().UnixMicro())
	return errors.Join(err, v.Close())
}

// hasJoinTokens reports whether this node's copy of the replicated state has a join token that has not expired.
// It returns false if the state cannot be read.
func (n *Node) hasJoinTokens() bool {
	v, err := n.machine.View()
	if err != nil {
		return false
	}

	found, err := account.HasJoinTokens(v, n.cluster.Now().UnixMicro())
	if errors.Join(err, v.Close()) != nil {
		return false
	}
	return found
}
