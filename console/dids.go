package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
)

// didLine is a DID in a list.
type didLine struct {
	Scope, Name string
	Type        string `json:"did_type"`
	// Kind is the DID type as the API's listing of a collection's contents reports it. That listing uses the JSON
	// key "type" instead of "did_type", so the field Type is then empty.
	Kind   string `json:"type"`
	Bytes  *int64
	Length *int64
	// CreatedAt is the DID's creation time as text, which only search results include. created is the same time,
	// parsed.
	CreatedAt string `json:"created_at"`
	created   time.Time
	// Places are the RSEs where rules keep a dataset. States counts a file's replicas per state.
	Places []string     `json:"-"`
	States []stateCount `json:"-"`
	// Near is set if the file has the same scope as the dataset that lists it, so that the page omits the scope.
	Near bool `json:"-"`
	// Searched is the part of the name that the page highlights.
	Searched string `json:"-"`
	// Matched has the values of the metadata keys that a search has asked for.
	Matched []metaValue `json:"-"`
}

// Is returns the DID type in lower case.
func (d didLine) Is() string { return strings.ToLower(cmp.Or(d.Type, d.Kind)) }

// didPage holds the data of the page about one file, dataset or container.
type didPage struct {
	client.DID

	// Meta has the built-in metadata, and Custom the user's own.
	Meta, Custom []metaValue
	Parents      list[didLine]
	Children     list[didLine]
	Rules        []rule
	replicaList
	Datasets []datasetReplica
	// Counted is the number of the dataset's files that the per-RSE counts cover, or 0 if they cover all files.
	Counted      int64
	Verification verification
	// Completeness counts the files that lack a good copy. It is nil if the files were not examined.
	Completeness *client.Completeness
}

// countedFiles is the maximum number of a dataset's files whose replicas a page counts, unless the user asks for all.
const countedFiles = 20_000

// shownParents is the maximum number of parent collections that the page of a DID shows.
const shownParents = 20

// Crumbs returns the scope, and the folders of a file.
func (d didPage) Crumbs() []crumb {
	if d.Type != "FILE" {
		return crumbsOf(d.Scope, "")
	}
	return crumbsOf(d.Scope, d.Name)
}

// Located counts the RSEs that have at least one file of a dataset.
func (d didPage) Located() (n int) {
	for _, r := range d.Datasets {
		if r.Files > 0 {
			n++
		}
	}
	return n
}

// Kept reports whether any replication rule keeps replicas of the collection, or of a child dataset that the page
// lists.
func (d didPage) Kept() bool {
	return slices.ContainsFunc(d.Datasets, func(r datasetReplica) bool { return len(r.Keepers) > 0 }) ||
		slices.ContainsFunc(d.Children.Items, func(child didLine) bool { return len(child.Places) > 0 })
}

// Bad counts the bad replicas of the files that the page shows.
func (d didPage) Bad() (n int) {
	for _, file := range d.Children.Items {
		for _, s := range file.States {
			if s.State == "BAD" {
				n += int(s.Files)
			}
		}
	}
	return n
}

// metaValue is one metadata key with its value.
type metaValue struct {
	Key   string
	Value any
}

// timeKeyLabels has the labels of the built-in metadata keys that hold times.
var timeKeyLabels = map[string]string{"created_at": "Created", "updated_at": "Changed", "accessed_at": "Last read", "closed_at": "Closed"}

// Label returns the display name of the key.
func (m metaValue) Label() string { return cmp.Or(timeKeyLabels[m.Key], m.Key) }

// IsTime reports whether the key is a built-in timestamp, which the page formats. Users' values are shown as they
// are stored.
func (m metaValue) IsTime() bool { return timeKeyLabels[m.Key] != "" }

// addTotals fills in the missing sizes of the collections in a list. A dataset gets its current size,
// and a container its size when it was last closed.
func (p *page) addTotals(lines []didLine) {
	for i := range lines {
		d := &lines[i]
		if d.Is() == "file" || d.Bytes != nil {
			continue
		}

		get := p.quietAPI().GetDID
		if d.Is() == "dataset" {
			get = p.quietAPI().CountDID
		}
		if total, err := get(p.ctx(), client.DIDName{Scope: d.Scope, Name: d.Name}); err == nil {
			d.Length = total.Length
			if total.Bytes != nil {
				d.Bytes = new(int64(*total.Bytes))
			}
		}
	}
}

// datasetReplica describes the part of a dataset that an RSE holds.
type datasetReplica struct {
	RSE, State string
	Files      int64   `json:"available_length"`
	Bytes      int64   `json:"available_bytes"`
	Length     int64   // number of files in the dataset
	Whole      uint64  `json:"bytes"`
	AccessedAt *string `json:"accessed_at"`
	// Keepers are the accounts whose rules keep the dataset at the RSE. Tone is the row's highlight style, which
	// shows whether copies are pending or stuck.
	Keepers []string `json:"-"`
	Tone    string   `json:"-"`
}

// showDID shows a file with its replicas, or a collection with its contents.
func showDID(p *page) (err error) {
	scope, name := p.r.PathValue("scope"), p.r.PathValue("name")
	if name == "" { // the URL has only the scope
		return p.redirectTo(Root + "dids?scope=" + url.QueryEscape(scope))
	}
	p.Title, p.Section, p.Command = name, "dids", dappleCommand("did", "show", scope+":"+name)
	p.Also = []string{dappleCommand("did", "locations", scope+":"+name)}
	p.offerRuleList("--did", scope+":"+name)
	var did didPage
	if did.DID, err = p.api().GetDID(p.ctx(), client.DIDName{Scope: scope, Name: name}); err != nil {
		return err
	}
	if did.Meta, did.Custom, err = p.readMetadata(scope, name); err != nil {
		return err
	}
	if did.Parents.Items, did.Parents.Next, err = readList[didLine](p.shown(), apiPath("dids", scope, name, "parents"), url.Values{"page_size": {strconv.Itoa(shownParents)}}); err != nil {
		return err
	}
	if did.Type == "FILE" {
		err = did.readFile(p)
	} else {
		err = did.readCollection(p)
		if p.isHidden(err) {
			return p.renderPage("error", hiddenPart)
		}
	}
	if err == nil && did.Type != "CONTAINER" {
		limit := p.searchTimeout()
		if did.Type == "FILE" {
			limit = callTimeout
		}
		did.Verification, err = p.readVerification(limit, url.Values{"scope": {scope}, "name": {name}})
	}
	return p.renderUnless(err, "did", did)
}

// readFile reads a file's replicas and the rules that keep it.
func (d *didPage) readFile(p *page) (err error) {
	p.Command = dappleCommand("replica", "list", "--all-states", d.Scope+":"+d.Name)
	p.Also = nil
	p.offerRuleList("--keeps", d.Scope+":"+d.Name)
	if d.replicaList, err = p.readReplicas(d.Scope, d.Name); err != nil {
		return err
	}
	d.Rules, err = getAll[rule](p, apiPath("dids", d.Scope, d.Name, "associated_rules"), nil)
	p.explainStuck(d.Rules)
	return err
}

// readCollection reads a collection's contents and rules, and the replicas of a dataset.
func (d *didPage) readCollection(p *page) (err error) {
	if d.Children, err = getList[didLine](p, apiPath("dids", d.Scope, d.Name, "dids"), nil); err != nil {
		return err
	}
	if d.Rules, err = getAll[rule](p, apiPath("dids", d.Scope, d.Name, "rules"), nil); err != nil {
		return err
	}
	p.explainStuck(d.Rules)
	if d.Type == "CONTAINER" {
		p.addTotals(d.Children.Items)
		return p.addPlaces(d.Children.Items)
	}
	for i := range d.Children.Items {
		d.Children.Items[i].Near = d.Children.Items[i].Scope == d.Scope
	}
	if err = p.addStates(d.Children.Items); err != nil {
		return err
	}
	if err = d.readDatasetReplicas(p); err != nil {
		return err
	}
	if d.Counted == 0 {
		if d.Completeness, err = p.readCompleteness(d.Scope, d.Name); err != nil {
			return err
		}
	}
	err = d.addKeepers(p)
	slices.SortStableFunc(d.Datasets, func(a, b datasetReplica) int {
		return cmp.Or(cmp.Compare(b.Files, a.Files), strings.Compare(b.Tone, a.Tone))
	})
	return err
}

// readCompleteness counts the files of a collection that have no available replica.
func (p *page) readCompleteness(scope, name string) (*client.Completeness, error) {
	counted, err := p.api().Completeness(p.ctx(), client.DIDName{Scope: scope, Name: name})
	if err != nil {
		return nil, err
	}
	return &counted, nil
}

// readDatasetReplicas reads how many of a dataset's files each RSE has.
func (d *didPage) readDatasetReplicas(p *page) (err error) {
	query := url.Values{}
	if p.Query(queryWhole) == "" {
		query.Set("first_files", strconv.Itoa(countedFiles))
	}
	d.Datasets, err = getAll[datasetReplica](p, apiPath("replicas", d.Scope, d.Name, "datasets"), query)
	// Take the dataset's file count and size from any per-RSE row. Unlike the DID's own record, these rows have
	// current totals even while the dataset is open.
	if len(d.Datasets) > 0 {
		one := d.Datasets[0]
		d.Length, d.Bytes = &one.Length, &one.Whole
		if len(query) > 0 && one.Length > countedFiles {
			d.Counted = countedFiles
		}
	}
	for i := range d.Datasets {
		if d.Counted > 0 {
			d.Datasets[i].Length = d.Counted
		}
	}
	return err
}

// shownElsewhere lists the metadata keys that the table omits, because the page's header shows them or
// they are internal.
var shownElsewhere = []string{
	"scope", "name", "did_type", "account", "bytes", "length", "adler32", "md5", "is_open", "expired_at",
	"is_new", "availability", "hidden", "obsolete", "suppressed", "complete", "purge_replicas",
}

// shownIfTrue lists the built-in metadata keys that the page shows only if they are true, because they rarely are.
var shownIfTrue = []string{"constituent", "is_archive", "monotonic", "transient"}

// readMetadata returns the DID's built-in and custom metadata that has a value, each sorted by key.
func (p *page) readMetadata(scope, name string) (builtIn, custom []metaValue, err error) {
	all, err := p.api().AllMetadata(p.ctx(), client.DIDName{Scope: scope, Name: name})
	for _, key := range slices.Sorted(maps.Keys(all)) {
		switch value := all[key]; {
		case value == nil, value == false && slices.Contains(shownIfTrue, key), slices.Contains(shownElsewhere, key):
		case where.IsCustomKey(key):
			custom = append(custom, metaValue{key, value})
		default:
			builtIn = append(builtIn, metaValue{key, value})
		}
	}
	return builtIn, custom, err
}
