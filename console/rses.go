package console

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
)

// rseLine is an RSE with its replica counts and space usage.
type rseLine struct {
	rseSettings
	States       []stateCount
	Files, Bytes float64
	// Missing is the number of bytes by which the RSE falls short of its minimum free space; -1 if unknown.
	Missing float64
	// Storage is the usage that the storage itself reports; nil if it reports none.
	Storage *usage
	// Site is the RSE's site, and Place the tier and country of the site; "" if the RSE's attributes do not give them.
	Site  string `json:"-"`
	Place string `json:"-"`
	// InPlace is set if the RSE is an existing folder whose files were registered where they are. Deletions are disabled
	// there on purpose.
	InPlace bool `json:"-"`
}

// stateCount counts the replicas in a state.
type stateCount struct {
	State        string
	Files, Bytes float64
}

// usage is the space usage of an RSE according to one source. The source "rucio" is the catalogue.
type usage struct {
	Source            string
	Used, Free, Total *int64
	UpdatedAt         string `json:"updated_at"`
}

// share is a used amount with its total, such as the used bytes of a disk or quota.
type share struct{ Used, Whole float64 }

func (s share) usedPercent() float64 { return percentOf(s.Used, s.Whole) }

// Percent formats the used percentage, with one decimal between 95 and 100.
func (s share) Percent() string {
	if p := s.usedPercent(); p >= 95 && p < 100 {
		return fmt.Sprintf("%.1f %%", p)
	}
	return fmt.Sprintf("%.0f %%", s.usedPercent())
}

// Tone returns the colour in which to show how full a disk or quota is.
func (s share) Tone() string { return fullTone(s.usedPercent()) }

// Bar returns the segments of a bar that shows the used part.
func (s share) Bar() []segment { return newBar(s.Whole, s.Tone(), s.Used, s.Percent()+" used") }

// Used returns how full the storage of an RSE is.
func (l rseLine) Used() share {
	if l.Storage == nil {
		return share{}
	}
	used, _ := toFloat(l.Storage.Used)
	whole, _ := toFloat(l.Storage.Total)
	return share{used, whole}
}

// Problems lists an RSE's problems in one line, or returns "" if it has none.
func (l rseLine) Problems() string {
	var problems []string
	for _, s := range l.States {
		if s.State == "UNAVAILABLE" { // the metrics count replicas that are not copied yet as UNAVAILABLE too
			problems = append(problems, formatCount(s.Files)+" not copied yet or unavailable")
		} else if stateTone(s.State) == toneNow {
			problems = append(problems, formatCount(s.Files)+" "+strings.ToLower(stateLabel(s.State)))
		}
	}
	if l.Missing > 0 {
		problems = append(problems, "too full by "+formatBytes(l.Missing))
	}
	return strings.Join(problems, ", ")
}

// rseList holds the RSEs that match an expression, grouped by site, the fullest first.
type rseList struct {
	Expression string
	// Flat is set if the page lists the RSEs without grouping them by site, the fullest first.
	Flat  bool
	Sites []rseSite
	// Full counts the RSEs that are at least 95 % full, and Filling the others that are at least 85 % full.
	Full, Filling int
	Total         share
}

// rseSite groups the RSEs that have the same value of the attribute site.
type rseSite struct {
	Name  string
	Place string
	RSEs  []rseLine
	Total share
}

// Free returns the unused amount, at least 0.
func (s share) Free() float64 { return max(s.Whole-s.Used, 0) }

// showRSEs lists the RSEs of an expression.
func showRSEs(p *page) error {
	found := rseList{Expression: strings.TrimSpace(p.Query("expression")), Flat: p.Query("show") == "fullest"}
	p.Title, p.Section = "RSEs", "rses"
	query, words := url.Values{}, []string{"rse", "list"}
	if found.Expression != "" {
		query.Set("expression", found.Expression)
		words = append(words, found.Expression)
	}
	p.Command = dappleCommand(words...)
	lines, err := getAll[rseLine](p, "/rses", query)
	if status := statusOf(err); err != nil && found.Expression != "" && status >= 400 && status < 500 {
		p.setFilterError(err, "expression")
		return p.renderAs(status, "rses", found)
	}
	if err != nil {
		return err
	}
	m, err := p.readMetrics()
	if err != nil {
		return err
	}
	for i := range lines {
		if err := lines[i].readDetails(p, m); err != nil {
			return err
		}
	}
	found.addRSEs(lines)
	return p.renderPage("rses", found)
}

// readDetails adds the replica counts, storage usage and site, which the API's list of RSEs lacks.
func (l *rseLine) readDetails(p *page, m metrics) error {
	l.countReplicas(m)
	// The page does not list these requests, because it makes them for each RSE.
	sources, _, err := readList[usage](p.quiet(), apiPath("rses", l.RSE, "usage"))
	if err != nil {
		return err
	}
	for _, u := range sources {
		if u.Source != "rucio" && u.Total != nil {
			l.Storage = &u
		}
	}
	attributes, err := p.quietAPI().RSEAttributes(p.ctx(), l.RSE)
	if err != nil {
		return err
	}
	l.Site, l.InPlace = formatAny(attributes["site"]), attributes[rseattr.InPlace] == true
	var place []string
	if tier := formatAny(attributes["tier"]); tier != "" {
		place = append(place, "Tier "+tier)
	}
	if country := formatAny(attributes["country"]); country != "" {
		place = append(place, country)
	}
	l.Place = strings.Join(place, ", ")
	return nil
}

// addRSEs groups RSEs by site and sums up their space.
func (l *rseList) addRSEs(lines []rseLine) {
	slices.SortStableFunc(lines, func(a, b rseLine) int { return cmp.Compare(b.Used().usedPercent(), a.Used().usedPercent()) })
	for _, line := range lines {
		if l.Flat {
			line.Site, line.Place = "", ""
		}
		at := slices.IndexFunc(l.Sites, func(s rseSite) bool { return s.Name == line.Site })
		if at < 0 {
			at = len(l.Sites)
			l.Sites = append(l.Sites, rseSite{Name: line.Site, Place: line.Place})
		}
		site, used := &l.Sites[at], line.Used()
		site.RSEs = append(site.RSEs, line)
		for _, total := range []*share{&site.Total, &l.Total} {
			total.Used, total.Whole = total.Used+used.Used, total.Whole+used.Whole
		}
		switch used.Tone() {
		case toneNow:
			l.Full++
		case toneSoon:
			l.Filling++
		}
	}
}

// countReplicas reads from the node's metrics the RSE's replica counts by state, and the number of bytes by which
// it falls short of its minimum free space.
func (l *rseLine) countReplicas(m metrics) {
	for _, state := range m.labelValues("dapple_catalogue_replicas", "state", "rse", l.RSE) {
		in := stateCount{
			State: state,
			Files: m.Sum("dapple_catalogue_replicas", "rse", l.RSE, "state", state),
			Bytes: m.Sum("dapple_catalogue_replica_bytes", "rse", l.RSE, "state", state),
		}
		l.States, l.Files, l.Bytes = append(l.States, in), l.Files+in.Files, l.Bytes+in.Bytes
	}
	l.Missing = m.Sum("dapple_catalogue_missing_space_bytes", "rse", l.RSE)
}

// rsePage holds the data of the page about one RSE.
type rsePage struct {
	rseLine
	Protocols  []client.Protocol
	Attributes map[string]any
	Usage      []usage
	Accounts   []accountUsage
	// Weeks holds the amount that the RSE stored at the end of each week.
	Weeks []reportWeek
	// Distances lists the distances to other RSEs, the nearest first. MoreDistances is set if reading them timed out.
	Distances     []client.Distance
	MoreDistances bool
	// Trash is the size of the RSE's trash.
	Trash        *client.TrashUsage
	Verification verification
}

// Ignored names the RSE's attributes that have an effect in Rucio but none in Dapple.
func (r rsePage) Ignored() []string { return rseattr.Notes(r.Attributes) }

// readDistances reads the distances from this RSE with one request per other RSE, because the API cannot list them.
func (r *rsePage) readDistances(p *page) (err error) {
	r.MoreDistances, err = p.withTimeout(p.searchTimeout()/2, func() error {
		names, err := p.namesOf("rses", mostNames)
		if err = cmp.Or(err, p.ctx().Err()); err != nil {
			return err
		}
		for _, to := range names {
			distance, known, err := p.quietAPI().GetDistance(p.ctx(), r.RSE, to)
			if statusOf(err) == http.StatusNotFound { // an RSE was deleted after it was listed
				continue
			}
			if err = cmp.Or(err, p.ctx().Err()); err != nil {
				return err
			}
			if known {
				r.Distances = append(r.Distances, distance)
			}
		}
		return nil
	})
	slices.SortStableFunc(r.Distances, func(a, b client.Distance) int { return cmp.Compare(a.Distance, b.Distance) })
	return err
}

// originOf returns the scheme, host and port, which identify a protocol within its RSE.
func originOf(a client.Protocol) string {
	return a.Scheme + "://" + strings.TrimSuffix(net.JoinHostPort(strings.Trim(a.Hostname, "[]"), strconv.Itoa(a.Port)), ":0")
}

// rseSettings holds the type of an RSE, and says whether it allows reads, writes and deletions.
type rseSettings client.RSE

// Off lists the disabled operations, or returns "" if all are enabled.
func (s rseSettings) Off() string {
	var off []string
	for _, use := range []struct {
		is   bool
		name string
	}{{s.Readable, "read"}, {s.Writable, "write"}, {s.Deletable, "delete"}} {
		if !use.is {
			off = append(off, use.name)
		}
	}
	return strings.Join(off, ", ")
}

// accountUsage holds the files and bytes that the rules of an account lock at an RSE.
type accountUsage struct {
	Account  string
	Files    int64             `json:"used_files"`
	Bytes    int64             `json:"used_bytes"`
	Quota    *client.ByteLimit `json:"quota_bytes"`
	Unlocked int64             `json:"bytes_unlocked"`
}

// Used returns the bytes that the quota check counts.
func (u accountUsage) Used() int64 { return u.Bytes + u.Unlocked }

// Share returns the used part of the quota, or nil if there is no finite quota.
func (u accountUsage) Share() *share { return shareOf(u.Used(), u.Quota) }

// shareOf returns the used part of a limit, or nil if the limit is missing or unlimited.
func shareOf(bytes int64, limit *client.ByteLimit) *share {
	if limit == nil || *limit < 0 {
		return nil
	}
	return &share{float64(bytes), float64(*limit)}
}

// showRSE shows one RSE with its settings and who uses it.
func showRSE(p *page) error {
	name := p.r.PathValue("rse")
	p.Title, p.Section, p.Command = name, "rses", dappleCommand("rse", "show", name)
	p.Also = []string{dappleCommand("rse", "accounts", name), dappleCommand("rse", "distance", name)}
	details, err := p.api().GetRSE(p.ctx(), name)
	if err != nil {
		return err
	}

	page := rsePage{rseSettings: rseSettings(details.RSE), Protocols: details.Protocols}
	if page.Attributes, err = p.api().RSEAttributes(p.ctx(), name); err != nil {
		return err
	}
	delete(page.Attributes, name) // every RSE has its own name as an attribute
	if page.Usage, err = getAll[usage](p, apiPath("rses", name, "usage"), nil); err != nil {
		return err
	}
	if page.Accounts, err = getAll[accountUsage](p, apiPath("rses", name, "accounts", "usage"), nil); err != nil {
		return err
	}
	slices.SortStableFunc(page.Accounts, func(a, b accountUsage) int { return cmp.Compare(b.Used(), a.Used()) })
	for _, u := range page.Usage {
		if u.Source != "rucio" && u.Total != nil {
			page.Storage = &u
		}
	}
	if err = page.readDistances(p); err != nil {
		return err
	}
	if page.Trash, err = p.api().TrashUsageAt(p.ctx(), name); err != nil {
		return err
	}
	if page.Verification, err = p.readVerification(p.searchTimeout()/2, url.Values{"rse": {name}}); err != nil {
		return err
	}
	m, err := p.readMetrics()
	if err != nil {
		return err
	}
	page.countReplicas(m)
	page.Weeks, err = readWeeklySizes(p, client.ReportFilter{RSEExpression: name}, fewestWeeks)
	if slices.IndexFunc(page.Weeks, func(w reportWeek) bool { return w.Files > 0 }) >= len(page.Weeks)-1 {
		page.Weeks = nil // do not show the weekly growth: at most one week has data
	}
	return p.renderUnless(err, "rse", page)
}
