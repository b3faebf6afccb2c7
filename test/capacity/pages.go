package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

// pagesCmd asks a node with the catalogue of a large collaboration for each page of the console.
type pagesCmd struct {
	common
	Files   int           `default:"1000000" help:"Files in the catalogue, at two RSEs each."`
	Rules   int           `default:"5000" help:"Rules of all accounts."`
	Clients int           `default:"6" help:"Clients that fill the catalogue."`
	Times   int           `default:"5" help:"How often to ask for each page."`
	Parts   int           `default:"50" help:"How many parts of a long list to follow."`
	Only    string        `help:"Ask only for pages whose address contains this text." placeholder:"TEXT"`
	Nodes   int           `default:"1" help:"Nodes of the cluster. A folder that an earlier run has filled is used as it is."`
	Tabs    int           `default:"10" help:"Browser tabs that show the overview, for --watch."`
	Watch   time.Duration `default:"1m" help:"How long to let one tab show the overview, and then all of them; 0 for not at all."`
	Burst   int           `default:"20" help:"How many clients ask for the slowest page at the same time; 0 for none."`
	Reads   bool          `help:"Also measure each read route and the commands that read, most of them about one small RSE or dataset."`
}

// pagesReport is what is written as JSON.
type pagesReport struct {
	Pages []pageTimes `json:"pages"`
	Reads []pageTimes `json:"reads,omitempty"`
	Tabs  []tabsCost  `json:"tabs,omitempty"`
	Burst *burst      `json:"burst,omitempty"`
	Nodes []nodeSample
}

// pageTimes is how long a page takes. The longest part of a list counts as the page.
type pageTimes struct {
	Path string `json:"path"`
	// Median and Worst are in milliseconds, as is CPU, the node's processor time for one answer.
	Median float64 `json:"median_ms"`
	Worst  float64 `json:"worst_ms"`
	CPU    float64 `json:"cpu_ms"`
	Bytes  int     `json:"bytes"`
	Status int     `json:"status"`
}

// String is the line of a page.
func (p pageTimes) String() string {
	return fmt.Sprintf("%6.0f %6.0f %6.1f %8d %3d  %s", p.Median, p.Worst, p.CPU, p.Bytes, p.Status, p.Path)
}

// Run fills the catalogue unless it is there, and asks.
func (c *pagesCmd) Run(ctx context.Context) (err error) {
	_, missing := os.Stat(c.filled())
	f, err := startFleet(ctx, c.common, c.Nodes)
	if err != nil {
		return err
	}
	var report pagesReport
	defer func() { err = errors.Join(err, writeReport(c.JSON, report), f.stop()) }()
	clients, err := f.connectAll(c.Clients)
	if err != nil {
		return err
	}
	all := &collaboration{clients: clients, datasets: c.Files / datasetFiles, rules: c.Rules}
	if missing != nil {
		if err := all.fill(ctx); err != nil {
			return err
		}
		if err := os.WriteFile(c.filled(), nil, 0o644); err != nil {
			return err
		}
	}
	if err := f.settle(ctx); err != nil {
		return err
	}
	b, err := f.newBrowser(ctx)
	if err != nil {
		return err
	}
	defer b.close()
	paths, err := all.pages(ctx)
	if err != nil {
		return err
	}
	if report.Pages, err = c.askAll(ctx, b, paths); err != nil {
		return err
	}
	if c.Reads {
		if report.Reads, err = c.readAll(ctx, b, clients[0]); err != nil {
			return err
		}
	}
	if err := c.load(ctx, b, &report); err != nil {
		return err
	}
	report.Nodes, err = f.sampleAll(ctx)
	fmt.Printf("memory: %s\n", memory(report.Nodes))
	return err
}

// filled is the file that says that the folder has a whole catalogue.
func (c *pagesCmd) filled() string { return c.Dir + "/filled" }

// askAll asks for all pages and prints them, the slowest last.
func (c *pagesCmd) askAll(ctx context.Context, b *browser, paths []string) (all []pageTimes, err error) {
	for _, path := range paths {
		if !strings.Contains(path, c.Only) {
			continue
		}
		times, err := b.measure(ctx, path, c.Times, c.Parts)
		if err != nil {
			return all, err
		}
		all = append(all, times)
	}
	slices.SortFunc(all, func(a, b pageTimes) int { return cmp.Compare(a.Median, b.Median) })
	fmt.Println("median  worst    cpu    bytes      page; times in ms")
	for _, p := range all {
		fmt.Println(p)
	}
	return all, nil
}

// load measures open tabs, and many clients that want the slowest page.
func (c *pagesCmd) load(ctx context.Context, b *browser, report *pagesReport) error {
	if c.Watch > 0 {
		for _, tabs := range []int{0, 1, c.Tabs} {
			cost, err := b.watch(ctx, tabs, c.Watch)
			if err != nil {
				return err
			}
			fmt.Println(cost)
			report.Tabs = append(report.Tabs, cost)
		}
	}
	if c.Burst > 0 && len(report.Pages) > 0 {
		report.Burst = b.burst(ctx, report.Pages[len(report.Pages)-1].Path, c.Burst)
		fmt.Println(report.Burst)
	}
	return nil
}

// browser asks for pages as a user who is logged in.
type browser struct {
	*reader
	node *process
}

func (f *fleet) newBrowser(ctx context.Context) (*browser, error) {
	r, err := f.newReader(ctx)
	if err != nil {
		return nil, err
	}
	r.web.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &browser{r, f.nodes[0]}, nil
}

// show returns a page.
func (b *browser) show(ctx context.Context, path string) (page []byte, status int, err error) {
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, b.urls[0]+path, nil)
	if err != nil {
		return nil, 0, err
	}
	q.AddCookie(&http.Cookie{Name: "dapple-console", Value: b.token})
	answer, err := b.web.Do(q)
	if err != nil {
		return nil, 0, err
	}
	defer answer.Body.Close()
	page, err = io.ReadAll(answer.Body)
	return page, answer.StatusCode, err
}

// more finds the address of the next part of a list.
var more = regexp.MustCompile(`class="more" href="(\?[^"]*)"`)

// measure asks for a page several times, and once for each further part of its list. If one of those takes longer
// than the first, it counts.
func (b *browser) measure(ctx context.Context, path string, times, parts int) (pageTimes, error) {
	slowest, err := b.ask(ctx, path, times)
	if err != nil {
		return slowest, err
	}
	base, _, _ := strings.Cut(path, "?")
	for next := path; parts > 0; parts-- {
		page, _, err := b.show(ctx, next)
		if err != nil {
			return slowest, err
		}
		link := more.FindSubmatch(page)
		if link == nil {
			break
		}
		next = base + html.UnescapeString(string(link[1]))
		part, err := b.ask(ctx, next, 1)
		if err != nil {
			return slowest, err
		}
		if part.Median > 2*slowest.Median {
			if part, err = b.ask(ctx, next, times); err != nil {
				return slowest, err
			}
		}
		if part.Median > slowest.Median {
			slowest = part
		}
	}
	return slowest, nil
}

func (b *browser) ask(ctx context.Context, path string, times int) (p pageTimes, err error) {
	p.Path = path
	var took []float64
	before := b.node.cpu()
	for range times {
		begun := time.Now()
		page, status, err := b.show(ctx, path)
		if err != nil {
			return p, err
		}
		took = append(took, milliseconds(time.Since(begun)))
		p.Bytes, p.Status = len(page), status
	}
	p.CPU = milliseconds(b.node.cpu()-before) / float64(times)
	slices.Sort(took)
	p.Median, p.Worst = took[len(took)/2], took[len(took)-1]
	return p, nil
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// cpu returns the processor time of the node since its start.
func (p *process) cpu() time.Duration {
	var t unix.Timespec
	const scheduled = 2 // CPUCLOCK_SCHED, in the number of the clock of a process
	if unix.ClockGettime(int32(^p.Running.Process.Pid<<3|scheduled), &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// tabsCost is what open tabs with the overview cost the node.
type tabsCost struct {
	Tabs int `json:"tabs"`
	// Share is the part of a processor that the node uses, with everything else that it does.
	Share float64 `json:"cpu_share"`
}

// String is the line of some tabs.
func (t tabsCost) String() string {
	return fmt.Sprintf("%d tabs with the overview: the node uses %.2f %% of a processor", t.Tabs, 100*t.Share)
}

// The overview asks for its own new state and for points of its charts at these intervals.
const (
	overviewInterval = 3 * time.Second
	samplesInterval  = 2 * time.Second
)

// watch lets tabs show the overview for some time.
func (b *browser) watch(ctx context.Context, tabs int, last time.Duration) (tabsCost, error) {
	before := b.node.cpu()
	watching, cancel := context.WithTimeout(ctx, last)
	defer cancel()
	var group errgroup.Group
	for range tabs {
		for _, poll := range []struct {
			path  string
			every time.Duration
		}{{"/ui/", overviewInterval}, {"/ui/samples?now=1", samplesInterval}} {
			group.Go(func() error {
				ticker := time.NewTicker(poll.every)
				defer ticker.Stop()
				for {
					select {
					case <-watching.Done():
						return nil
					case <-ticker.C:
					}
					if _, _, err := b.show(watching, poll.path); err != nil && watching.Err() == nil {
						return err
					}
				}
			})
		}
	}
	err := group.Wait()
	<-watching.Done()
	return tabsCost{tabs, (b.node.cpu() - before).Seconds() / last.Seconds()}, errors.Join(err, ctx.Err())
}

// burst is what happens if many want the slowest page at the same time.
type burst struct {
	Path    string      `json:"path"`
	Clients int         `json:"clients"`
	Seconds float64     `json:"seconds"`
	CPU     float64     `json:"cpu_seconds"`
	Status  map[int]int `json:"answers_by_status"`
	// Other is how long the slowest of the lookups took that another client made meanwhile, in milliseconds.
	Other float64 `json:"slowest_lookup_ms"`
}

// String is the line of a burst.
func (b *burst) String() string {
	return fmt.Sprintf("%d clients ask for %s at the same time: %.1f s, %.1f s of processor time, answers by status %v; the slowest lookup of others took %.0f ms",
		b.Clients, b.Path, b.Seconds, b.CPU, b.Status, b.Other)
}

func (b *browser) burst(ctx context.Context, path string, clients int) *burst {
	result := &burst{Path: path, Clients: clients, Status: map[int]int{}}
	begun, before := time.Now(), b.node.cpu()
	statuses := make(chan int, clients)
	for range clients {
		go func() {
			_, status, _ := b.show(ctx, path) // 0 for no answer
			statuses <- status
		}()
	}
	lookup := b.urls[0] + "/replicas/" + scope + "/" + url.PathEscape(fileName(0, 0))
	for left := clients; left > 0; {
		select {
		case status := <-statuses:
			result.Status[status]++
			left--
		default:
			asked := time.Now()
			if err := b.get(ctx, lookup, func(body io.Reader) error { _, err := io.Copy(io.Discard, body); return err }); err != nil {
				result.Status[-1]++
			}
			result.Other = max(result.Other, milliseconds(time.Since(asked)))
		}
	}
	result.Seconds, result.CPU = time.Since(begun).Seconds(), (b.node.cpu() - before).Seconds()
	return result
}
