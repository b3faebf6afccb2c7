package transport

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// minKey is the minimum length of a cluster key. An attacker who has recorded the HMAC from one handshake could
// guess a short key offline.
const minKey = 32

// keyInterval is the interval at which the file of keys is read again.
const keyInterval = time.Second

// NewKey returns a new cluster key, one line of text.
func NewKey() (string, error) {
	b := make([]byte, 32)
	if _, err := rand.Read(b); err != nil {
		return "", err
	}
	return base64.RawURLEncoding.EncodeToString(b), nil
}

// KeyFile holds the cluster keys of a file, one per line. This node authenticates itself with the first key, and
// accepts peers that have any of them. The file is read again every second. It is safe for concurrent use.
type KeyFile struct {
	path    string
	configs *keyTLSConfigs

	mu   sync.Mutex
	keys []clusterKey
}

type clusterKey struct {
	secret []byte
	id     [sha256.Size]byte // a digest, to tell keys apart
}

// OpenKeyFile reads a file of cluster keys. Empty lines and lines that begin with # are skipped.
func OpenKeyFile(path string) (*KeyFile, error) {
	e, err := newKeyTLSConfigs()
	if err != nil {
		return nil, err
	}
	k := &KeyFile{path: path, configs: e}
	_, err = k.reload()
	return k, err
}

// Path returns the name of the file.
func (k *KeyFile) Path() string { return k.path }

// reload reads the file again and reports whether the keys have changed. On an error they stay as they were.
func (k *KeyFile) reload() (bool, error) {
	b, err := os.ReadFile(k.path)
	if err != nil {
		return false, fmt.Errorf("cluster key: %w", err)
	}
	// Try the raw bytes first. Earlier releases treat a byte order mark as part of the key, and keys must
	// match theirs.
	keys, err := parseKeys(b)
	if err != nil {
		keys, err = parseKeys(textfile.Decode(b))
	}
	if err != nil {
		return false, fmt.Errorf("cluster key: %s: %w", k.path, cmp.Or(textfile.CheckEncoding(textfile.Decode(b)), err))
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	changed := !slices.EqualFunc(k.keys, keys, func(a, b clusterKey) bool { return a.id == b.id })
	k.keys = keys
	return changed, nil
}

func parseKeys(b []byte) ([]clusterKey, error) {
	var keys []clusterKey
	for line := range bytes.Lines(b) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		if len(line) < minKey {
			return nil, fmt.Errorf("a key of %d characters is too short, at least %d are needed: make one with 'dapple cluster-key'", len(line), minKey)
		}
		keys = append(keys, clusterKey{secret: line, id: sha256.Sum256(line)})
	}
	if len(keys) == 0 {
		return nil, errors.New("no key: make one with 'dapple cluster-key'")
	}
	return keys, nil
}

// hasByteOrderMark reports whether the first key begins with a byte order mark.
func (k *KeyFile) hasByteOrderMark() bool {
	first := k.currentKeys()[0].secret
	return !bytes.Equal(textfile.Decode(first), first)
}

func (k *KeyFile) currentKeys() []clusterKey {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.keys
}

// watchKey reloads the key file periodically, and closes the connections that were authenticated with a
// removed key.
func (t *Transport) watchKey() {
	if t.cfg.Key.hasByteOrderMark() {
		t.cfg.Logger.Warn("the file of the cluster key begins with a byte order mark, which counts as part of the key: "+
			"save the file in the same encoding on all nodes", "file", t.cfg.Key.path)
	}
	tick := time.NewTicker(keyInterval)
	defer tick.Stop()
	failing := false
	for {
		select {
		case <-t.ctx.Done():
			return
		case <-tick.C:
		}
		changed, err := t.cfg.Key.reload()
		if err != nil && !failing {
			t.cfg.Logger.Warn("the cluster key cannot be read again; the keys read before stay in use", "error", err)
		}
		failing = err != nil
		if changed {
			t.cfg.Logger.Info("the cluster keys have changed", "keys", len(t.cfg.Key.currentKeys()))
			t.closeConnsOfRemovedKeys()
		}
	}
}

// closeConnsOfRemovedKeys closes the connections that were authenticated with a key that is no longer in the
// file.
func (t *Transport) closeConnsOfRemovedKeys() {
	keys := t.cfg.Key.currentKeys()
	t.mu.Lock()
	var gone []*trackedConn
	for c := range t.conns {
		if tc, ok := c.(*trackedConn); ok && tc.usesRemovedKey(keys) {
			gone = append(gone, tc)
		}
	}
	t.mu.Unlock()
	for _, c := range gone {
		_ = c.Close()
	}
}

// Each side of a connection proves that it has the cluster key by sending a 32-byte HMAC of one of these labels.
// The connection uses TLS 1.3, but its certificate authenticates no one. The HMAC also covers the TLS exporter
// value (RFC 9266), which is unique to the connection, so a man in the middle cannot relay it.
const (
	proofOfClient = "dapple cluster key: client"
	proofOfServer = "dapple cluster key: server"
)

func computeProof(secret []byte, role string, exporter []byte) []byte {
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(role))
	mac.Write(exporter)
	return mac.Sum(nil)
}

var (
	errNoKey    = errors.New("it has no cluster key, or another one")
	errKeyProof = errors.New("it refuses this node's cluster key: the key files of both nodes need a key in common")
)
