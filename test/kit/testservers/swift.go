//go:build linux

package testservers

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// The keys of Swift's S3 interface.
const (
	AccessKey = "test:mover"
	SecretKey = "secret"
)

// makeRings writes Swift's maps of the one disk. Its arguments are pairs of a kind of server and a port.
const makeRings = `import sys
from swift.common.ring import RingBuilder
for kind, port in zip(sys.argv[1::2], sys.argv[2::2]):
    ring = RingBuilder(4, 1, 0)
    ring.add_dev(dict(id=0, region=1, zone=1, weight=1, device="data", ip="127.0.0.1", port=int(port), replication_ip="127.0.0.1", replication_port=int(port)))
    ring.rebalance()
    ring.get_ring().save(kind + ".ring.gz")`

// Swift starts OpenStack Swift with its S3 interface and the bucket data.
func (s *Site) Swift(t *testing.T) *Server {
	t.Helper()
	return s.startSwift(t, true)
}

// PlainSwift starts Swift as Swift does, but without TLS.
func (s *Site) PlainSwift(t *testing.T) *Server {
	t.Helper()
	return s.startSwift(t, false)
}

func (s *Site) startSwift(t *testing.T, secure bool) *Server {
	t.Helper()
	need(t, "swift swift-proxy swift-account swift-container swift-object memcached",
		"swift-proxy-server", "swift-account-server", "swift-container-server", "swift-object-server", "memcached")
	h, port, cache := s.newHost(t), s.Port(), s.Port()
	if err := unix.Setxattr(h.disk, "user.test", []byte("1"), 0); err != nil {
		t.Skipf("SKIP: Swift needs extended attributes on tmpfs, which Linux has since 6.6: %v", err)
	}
	account, err := user.LookupId(serverUser)
	require.NoError(t, err)
	common := fmt.Sprintf("[DEFAULT]\nbind_ip = 127.0.0.1\nworkers = 0\nuser = %s\nswift_dir = %s\ndevices = %s\n"+
		"mount_check = false\nfallocate_reserve = 0\nlog_level = WARNING\n", account.Username, h.dir, h.disk)
	kinds, rings := []string{"account", "container", "object"}, exec.Command("/usr/bin/python3", "-c", makeRings)
	for _, kind := range kinds {
		own := strconv.Itoa(s.Port())
		rings.Args = append(rings.Args, kind, own)
		h.write(kind+".conf", common+fmt.Sprintf("bind_port = %[1]s\n[pipeline:main]\npipeline = %[2]s-server\n[app:%[2]s-server]\nuse = egg:swift#%[2]s\n", own, kind))
	}
	rings.Dir = h.dir
	out, err := rings.CombinedOutput()
	require.NoError(t, err, "%s", out)
	scheme, certificate := "s3", ""
	if secure {
		scheme, certificate = "s3s", fmt.Sprintf("cert_file = %[1]s/host.pem\nkey_file = %[1]s/host.key", h.dir)
	}
	proxy := common + fmt.Sprintf(`bind_port = %[1]d
%[2]s
[pipeline:main]
pipeline = catch_errors cache s3api tempauth bulk container_quotas slo proxy-server
[app:proxy-server]
use = egg:swift#proxy
account_autocreate = true
node_timeout = 120
conn_timeout = 60
error_suppression_interval = 0
[filter:cache]
use = egg:swift#memcache
memcache_servers = 127.0.0.1:%[3]d
[filter:tempauth]
use = egg:swift#tempauth
user_test_mover = %[4]s .admin
`, port, certificate, cache, SecretKey)
	for _, filter := range []string{"catch_errors", "s3api", "bulk", "container_quotas", "slo"} {
		proxy += fmt.Sprintf("[filter:%[1]s]\nuse = egg:swift#%[1]s\n", filter)
	}
	h.write("proxy.conf", proxy)
	h.start("memcached", "-l", "127.0.0.1", "-p", strconv.Itoa(cache), "-U", "0")
	for _, kind := range append(kinds, "proxy") {
		h.start("swift-"+kind+"-server", h.dir+"/"+kind+".conf", "-v")
	}
	s.makeBucket(t, port, secure)
	return &Server{URL: fmt.Sprintf("%s://localhost:%d/data", scheme, port), Disks: []string{h.disk}, nameOf: objectName}
}

// makeBucket makes the bucket, and waits until Swift's servers can store an object there.
func (s *Site) makeBucket(t *testing.T, port int, secure bool) {
	t.Helper()
	client, err := minio.New(fmt.Sprint("localhost:", port), &minio.Options{
		Secure: secure, Transport: s.HTTP.Transport, Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), Region: "us-east-1", MaxRetries: 1,
	})
	require.NoError(t, err)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		_ = client.MakeBucket(t.Context(), "data", minio.MakeBucketOptions{}) // it may exist from the last attempt
		_, err := client.PutObject(t.Context(), "data", "ready", strings.NewReader("1"), 1, minio.PutObjectOptions{DisableContentSha256: true})
		require.NoError(c, err)
		require.NoError(c, client.RemoveObject(t.Context(), "data", "ready", minio.RemoveObjectOptions{}))
	}, 3*time.Minute, 200*time.Millisecond)
}

// objectName reads the name of an object from the attributes of its file. Python has pickled it as a
// length and a text, in which each character stands for one byte.
func objectName(t *testing.T, disk, file string) string {
	t.Helper()
	if !strings.HasPrefix(file, disk+"/data/objects/") || !strings.HasSuffix(file, ".data") {
		return ""
	}
	metadata := make([]byte, 64<<10)
	_, err := unix.Getxattr(file, "user.swift.metadata", metadata)
	require.NoError(t, err)
	const bucket = "/AUTH_test/data/"
	at := bytes.Index(metadata, []byte(bucket))
	if at < 0 { // a part of a large object
		return ""
	}
	var name []byte
	for _, character := range string(metadata[at+len(bucket) : at+int(binary.LittleEndian.Uint32(metadata[at-4:]))]) {
		name = append(name, byte(character))
	}
	return string(name)
}
