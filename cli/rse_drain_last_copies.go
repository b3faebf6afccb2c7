package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// countLastCopies returns the number of files that have no good copy at another RSE, and the name
// of one such file. It includes temporarily unavailable replicas, because sites are often drained
// while they are down.
func (d *drain) countLastCopies(ctx context.Context) (one string, n int, err error) {
	dump, err := d.api.DumpReplicas(ctx, d.RSE)
	if err != nil {
		return "", 0, err
	}
	defer dump.Close()
	const atOnce = 1000
	var files []client.DIDName
	lines := bufio.NewReader(dump)
	for more := true; more; {
		line, err := lines.ReadString('\n')
		if more = err == nil; !more && !errors.Is(err, io.EOF) {
			return "", 0, err
		}
		if columns := strings.Split(line, "\t"); len(columns) > 2 { // a line of the replica dump begins with RSE, scope and name
			files = append(files, client.DIDName{Scope: columns[1], Name: columns[2]})
		}
		if len(files) < atOnce && more || len(files) == 0 {
			continue
		}
		for file, err := range d.api.ListReplicas(ctx, client.ReplicaQuery{DIDs: files, AllStates: true, IgnoreAvailability: true, Verdicts: true}) {
			if err != nil {
				return "", 0, err
			}
			if len(file.Verdicts) < len(file.States) {
				return "", 0, fmt.Errorf("the nodes do not say which copies are good: %w", client.ErrNeedsUpgrade)
			}
			if d.hasLastCopy(&file) {
				one = file.Scope + ":" + file.Name
				n++
			}
		}
		files = files[:0]
	}
	return one, n, nil
}

// hasLastCopy reports whether the RSE has a copy of a file, and no other RSE has a good one.
func (d *drain) hasLastCopy(file *client.Replicas) bool {
	for rse, verdict := range file.Verdicts {
		if rse != d.RSE && verdict == client.VerdictGood {
			return false
		}
	}
	here := file.States[d.RSE]
	return (here == "AVAILABLE" || here == "TEMPORARY_UNAVAILABLE") && file.Verdicts[d.RSE] != client.VerdictUnvouched
}
