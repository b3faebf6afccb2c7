package cli

import (
	"bufio"
	"context"
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// md5sumEscapes are those of md5sum, which marks a line that has one with a leading backslash.
var md5sumEscapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`)

// printMD5Sums prints the files of a DID for md5sum -c, with the paths that dapple get gives them. It fails if a file has
// no MD5, because md5sum would report success without having checked that file.
func printMD5Sums(ctx context.Context, s *Streams, api *client.Client, did client.DIDName) error {
	out, unknown, first := bufio.NewWriter(s.Out), 0, ""
	for f, err := range withChecksums(ctx, api, did) {
		if err != nil {
			return err
		}
		if f.MD5 == "" {
			if unknown++; unknown == 1 {
				first = f.Scope + ":" + f.Name
			}
			continue
		}
		name, mark := path.Clean("/" + f.Name)[1:], ""
		if name == "-" { // md5sum would read its standard input
			name = "./-"
		}
		if escaped := md5sumEscapes.Replace(name); escaped != name {
			name, mark = escaped, `\`
		}
		fmt.Fprintf(out, "%s%s  %s\n", mark, strings.ToLower(f.MD5), name)
	}
	if err := out.Flush(); err != nil || unknown == 0 {
		return err
	}
	return fmt.Errorf("the list is incomplete: the catalogue has no MD5 for %d of the files, first %s; dapple verify checks them by their other checksum", unknown, visible(first))
}

// withChecksums lists the files of a DID. It asks for them by name, because the replica list of a collection lacks the
// files that have no replica.
func withChecksums(ctx context.Context, api *client.Client, did client.DIDName) iter.Seq2[client.Replicas, error] {
	const batch = 1000
	return func(yield func(client.Replicas, error) bool) {
		var files []client.DIDName
		for f, err := range api.ListFiles(ctx, did) {
			if err != nil {
				yield(client.Replicas{}, err)
				return
			}
			files = append(files, client.DIDName{Scope: f.Scope, Name: f.Name})
		}
		for some := range slices.Chunk(files, batch) {
			for f, err := range api.ListReplicas(ctx, client.ReplicaQuery{DIDs: some, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}) {
				if !yield(f, err) {
					return
				}
			}
		}
	}
}
