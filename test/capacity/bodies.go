package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// bodiesCmd checks that a node with default settings survives many large bodies at once, by default with 256 MiB.
type bodiesCmd struct {
	common
	Cluster bool     `help:"Send every kind of write and of long read to three nodes, by default with 768 MiB, beside a slow follower and backups."`
	Clients int      `help:"Bodies of each shape that are sent at once. The default is 100, or 32 with --cluster."`
	Alone   int      `default:"1" help:"Bodies of each shape that are then sent one by one."`
	Files   int      `default:"500000" help:"Files to load and search first, so that the node's caches are full."`
	Only    []string `sep:"none" help:"Send only the shape with this name. Repeat it for several shapes." placeholder:"NAME"`
}

// bodyShape is a request whose body takes much memory. Several ordinary accounts send it, unless it registers files.
type bodyShape struct {
	name, request string
	// alone is the status that one such body must get at an idle node.
	alone int
	// text returns the body. New names in it begin with the prefix.
	text func(prefix string) string
}

const (
	listRequest     = "POST /replicas/list"
	registerRequest = "POST /replicas"
)

// bodyShapes returns the shapes for a node that accepts bodies of up to maxBody bytes.
func bodyShapes(maxBody int) []bodyShape {
	const files, keys = 10_000, 499_000 // nearly the most that a body may have
	longest := maxBody - 1000
	fixed := func(text func() string) func(string) string { return func(string) string { return text() } }
	list := func(fields func() string) func(string) string {
		return fixed(func() string { return `{"dids":[],` + fields() + `}` })
	}
	register := func(meta string) func(string) string {
		return func(prefix string) string { return registration("root", prefix, files, meta) }
	}

	// At the top of a body, a node accepts a key that it does not know only if the key begins with "_".
	return []bodyShape{
		{"many keys", listRequest, 200, list(func() string { return numbered(230_000, `"_%x":1`) })},
		{"unknown keys", listRequest, 400, list(func() string { return shortKeys(230_000) })},
		{"most keys", listRequest, 200, list(func() string { return numbered(keys, `"_key-number%06d":1`) })},
		{"small bodies with many keys", listRequest, 200, list(func() string { return numbered(1800, `"_%x":1`) })},
		{"objects with many keys", "POST /dids", 400, fixed(func() string { return `[` + strings.Repeat(`{`+shortKeys(18)+`},`, files-1) + `{}]` })},
		{"files with 30 keys", registerRequest, 201, register(shortKeys(30))},
		{"files that set 20 keys", registerRequest, 201, func(prefix string) string {
			return strings.ReplaceAll(registration("root", prefix, files, shortKeys(20)), `"meta":`, `"adler32":"00000001","set_meta":`)
		}},
		{"files with long metadata", registerRequest, 201, register(longNote(800))},
		{"longest registration", registerRequest, 413, register(longNote(longest/files - 100))},
		{"longest text", listRequest, 200, list(func() string { return `"_note":"` + strings.Repeat("x", longest) + `"` })},
		{"longest keys", listRequest, 200, list(func() string { return numbered(keys, fmt.Sprint(`"_%0`, longest/keys-6, `d":1`)) })},
		{"longest boolean", listRequest, 400, list(func() string { return `"all_states":"` + strings.Repeat("X", longest) + `"` })},
		{"longest names", listRequest, 404, fixed(func() string {
			return `{"dids":[` + numbered(files, fmt.Sprint(`{"scope":"root","name":"%0`, longest/files-30, `d"}`)) + `]}`
		})},
		{"longest list of values", "PUT /rules/" + strings.Repeat("0", 32), 413, fixed(func() string {
			return `{"options":{"locks":[{"rses":[` + strings.Repeat(`"0123456789abc",`, longest/16) + `""]}]}}`
		})},
		{"random metadata", registerRequest, 201, incompressibleRegistration},
	}
}

func longNote(length int) string { return `"note":"` + strings.Repeat("x", length) + `"` }

// numbered returns n items with a comma between them. format has a verb for the item's number.
func numbered(n int, format string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(items, ",")
}

func shortKeys(n int) string { return numbered(n, `"k%x":1`) }

// registration returns the body that registers files with the same metadata.
func registration(scope, prefix string, files int, meta string) string {
	file := `{"scope":"` + scope + `","name":"` + prefix + `%d","bytes":0,"meta":{` + meta + `}}`
	return `{"rse":"` + hostileRSE + `","files":[` + numbered(files, file) + `]}`
}

// incompressibleRegistration returns a body that becomes nearly the largest entry of the log.
func incompressibleRegistration(prefix string) string {
	files, noise := make([]string, 1000), make([]byte, 1500)
	for i := range files {
		_, _ = rand.Read(noise) // it never fails
		files[i] = fmt.Sprintf(`{"scope":"root","name":"%s%d","bytes":0,"meta":{"note":"%s"}}`, prefix, i, base64.StdEncoding.EncodeToString(noise))
	}
	return `{"rse":"` + hostileRSE + `","files":[` + strings.Join(files, ",") + `]}`
}

// bodiesPart is what happened to the bodies of one shape.
type bodiesPart struct {
	memoryPhase
	// Statuses counts the responses. 0 is a request whose connection was closed before its body was sent.
	Statuses map[int]int `json:"statuses"`
}

// Run fails if the node ends, or if it refuses a body that comes alone for lack of memory.
func (c *bodiesCmd) Run(ctx context.Context) (err error) {
	c.Serve = append(c.Serve, "--trusted-proxy=127.0.0.1") // or all accounts together would have the share of one source
	if c.Cluster {
		return c.runTrial(ctx)
	}
	c.Memory, c.Clients = cmp.Or(c.Memory, 256), cmp.Or(c.Clients, 100)
	shapes := slices.DeleteFunc(bodyShapes(c.maxBody()), func(s bodyShape) bool { return c.Only != nil && !slices.Contains(c.Only, s.name) })
	if len(shapes) < len(c.Only) || c.Clients < 1 || c.Alone < 1 {
		return errors.New("--clients and --alone must be at least 1, and --only must name shapes that a run without it prints")
	}
	f, err := startFleet(ctx, c.common, 1)
	if err != nil {
		return err
	}
	var report []bodiesPart
	defer func() { err = errors.Join(err, f.stop(), writeReport(c.JSON, report)) }()
	callers, err := f.addAccounts(ctx, bodySenders...)
	if err == nil {
		err = f.fillCaches(ctx, c.Files/datasetFiles)
	}
	for i := 0; i < len(shapes) && err == nil; i++ {
		shape, part := shapes[i], bodiesPart{}
		statuses := make(chan map[int]int, 1)
		part.memoryPhase, err = f.watchMemory(ctx, shape.name, func(ctx context.Context) error {
			return c.sendShape(ctx, callers, shape, fmt.Sprint("s", i), statuses)
		})
		part.Statuses = <-statuses
		report = append(report, part)
		fmt.Printf("%-28s %5.1f s, peak %d of %d MiB, responses %v\n", shape.name, part.Seconds, part.Peak, c.Memory, part.Statuses)
	}
	return err
}

// maxBody returns the default of --max-body under the memory limit.
func (c *bodiesCmd) maxBody() int { return int(min(16+max(0, c.Memory-256)/4, 64)) << 20 }

// fillCaches loads datasets, and scans them.
func (f *fleet) fillCaches(ctx context.Context, datasets int) error {
	clients, err := f.connectAll(2)
	if err == nil {
		err = addPlaces(ctx, clients[0])
	}
	if err == nil {
		_, err = loadDatasets(ctx, clients, 0, datasets)
	}
	if err == nil {
		err = searchFirstFiles(ctx, clients[0], datasets)
	}
	return err
}

var bodySenders = []string{"ann", "bob", "eve", "joe"}

// sendShape sends the same body from all clients at once, and reports their statuses. Then it sends others one by one.
func (c *bodiesCmd) sendShape(ctx context.Context, callers map[string]*caller, shape bodyShape, prefix string, report chan<- map[int]int) error {
	method, path, _ := strings.Cut(shape.request, " ")
	send := func(client int, text []byte) (int, error) {
		account := bodySenders[client%len(bodySenders)]
		if shape.request == registerRequest {
			account = "root" // others may store less at once
		}
		return callers[account].send(ctx, 0, method, path, text)
	}
	var mu sync.Mutex
	statuses, text := map[int]int{}, []byte(shape.text(prefix+"a"))
	together(c.Clients, func(i int) {
		status, _ := send(i, text)
		mu.Lock()
		defer mu.Unlock()
		statuses[status]++
	})
	report <- statuses
	for i := range c.Alone {
		if status, err := send(0, []byte(shape.text(fmt.Sprintf("%sb%d-", prefix, i)))); status != shape.alone {
			return errors.Join(fmt.Errorf("%s: one body alone got status %d instead of %d", shape.name, status, shape.alone), err)
		}
	}
	return nil
}
