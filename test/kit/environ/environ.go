// Package environ builds the environment of processes that tests and experiments start.
package environ

import (
	"os"
	"slices"
	"strings"
)

// SmallReserve makes a node reserve 24 MiB of the disk instead of 128 MiB, so that many nodes fit on a small disk.
// It is a variable, because the first release would refuse the flag.
const SmallReserve = "DAPPLE_MIN_FREE_DISK=16777216"

// OpenCluster lets nodes with empty folders join without a token, for tests that replace members at any moment.
// PlainHTTP lets a node without a certificate serve other hosts. Both are variables, because a release may refuse the flag.
const (
	OpenCluster = "DAPPLE_CLUSTER_INSECURE=true"
	PlainHTTP   = "DAPPLE_HTTP_INSECURE=true"
)

// Dapple returns the environment for a process of dapple: this one's without the variables that
// dapple would read or refuse, and with the given ones, each as NAME=value.
func Dapple(extra ...string) []string {
	own := slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "DAPPLE_") })
	return append(own, extra...)
}
