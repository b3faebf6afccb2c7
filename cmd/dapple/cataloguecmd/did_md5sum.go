package cataloguecmd

import (
	"bufio"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// md5sumEscapes escapes file names as md5sum does. md5sum marks a line with escapes by a leading
// backslash.
var md5sumEscapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`)

// md5sumBatch is the number of files whose checksums one request reads.
const md5sumBatch = 1000

// printMD5Sums prints the files of a DID for md5sum -c. It fails if a file has no MD5, because md5sum would report
// success without having checked that file.
func printMD5Sums(ctx context.Context, s *cli.Streams, api *client.Client, did client.DIDName) error {
	// List the files first, instead of using the collection's replica listing, which omits files without a
	// replica.
	var files []client.DIDName
	for f, err := range api.ListFiles(ctx, did) {
		if err != nil {
			return err
		}
		files = append(files, client.DIDName{Scope: f.Scope, Name: f.Name})
	}
	out := bufio.NewWriter(s.Out)
	var unknown []string
	for some := range slices.Chunk(files, md5sumBatch) {
		for f, err := range api.ListReplicas(ctx, client.ReplicaQuery{DIDs: some, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}) {
			switch {
			case err != nil:
				return err
			case f.MD5 == "":
				unknown = append(unknown, f.Scope+":"+f.Name)
			default:
				fmt.Fprintln(out, md5sumLine(f.MD5, f.Name))
			}
		}
	}
	if err := out.Flush(); err != nil || len(unknown) == 0 {
		return err
	}
	return fmt.Errorf("the list is incomplete: the catalogue has no MD5 for %d of the files, first %s; dapple verify checks them by their other checksum", len(unknown), cli.EscapeControls(unknown[0]))
}

// checkListComplete returns an error if a lost file has left a collection, and so is missing from its list.
func checkListComplete(ctx context.Context, s *cli.Streams, api *client.Client, did client.DIDName) error {
	if found, err := api.GetDID(ctx, did); err != nil || found.Type == "FILE" {
		return err
	}
	return locations.CheckNoneLost(ctx, api, did, func(warning string) { fmt.Fprintln(s.Err, warning) })
}

// md5sumLine formats one line of input for md5sum -c. The line has the path under which dapple get stores the
// file.
func md5sumLine(md5, name string) string {
	// md5sum treats the name "-" as its standard input, so a file with that name is written as "./-".
	if name = path.Clean("/" + name)[1:]; name == "-" {
		name = "./-"
	}
	line := strings.ToLower(md5) + "  " + name
	if escaped := md5sumEscapes.Replace(line); escaped != line {
		return `\` + escaped
	}
	return line
}
