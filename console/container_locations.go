package console

import (
	"cmp"
	"net/url"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// containerLocations lists the RSEs that hold the datasets below a container, with the container's totals.
type containerLocations struct {
	Scope, Name string
	// Datasets, Files and Bytes are the totals of all datasets below the container.
	Datasets, Files, Bytes int64
	RSEs                   []containerReplica
	// Partial is set if the container is too large to count all of its datasets in time.
	Partial bool
	// Completeness counts the files that lack a good copy. It is nil if the files were not examined.
	Completeness *client.Completeness
}

// containerReplica describes the part of a container that an RSE holds.
type containerReplica struct {
	RSE                    string
	Complete, Files, Bytes int64
}

// locationBatch is the number of datasets per request. If time runs out during a batch, none of that batch is shown.
const locationBatch = 20

// showLocations lists the RSEs that hold a container's datasets. Counting is slow, so the container's
// page loads this part after it has opened.
func showLocations(p *page) error {
	l := containerLocations{Scope: p.r.PathValue("scope"), Name: p.r.PathValue("name")}
	if l.Name == "" {
		return errNoPage
	}

	partial, err := p.withTimeout(p.searchTimeout(), func() error { return l.countDatasets(p) })
	l.Partial = partial
	if err == nil && !partial && (l.Files <= countedFiles || p.Query(queryWhole) != "") {
		l.Completeness, err = p.readCompleteness(l.Scope, l.Name)
	}
	slices.SortFunc(l.RSEs, func(a, b containerReplica) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.RSE, b.RSE))
	})
	return p.renderUnless(err, "locations.part", l)
}

// locationCount adds up the copies of the datasets below a container.
type locationCount struct {
	*containerLocations
	p    *page
	seen map[client.DIDName]bool
	// containers queues the containers whose children are still to be listed, and datasets those whose replicas are
	// still to be read.
	containers []client.DIDName
	datasets   []didLine
	rses       map[string]*containerReplica
}

// countDatasets walks the container and counts its datasets by RSE. After an error it keeps the partial counts.
func (l *containerLocations) countDatasets(p *page) (err error) {
	top := client.DIDName{Scope: l.Scope, Name: l.Name}
	c := &locationCount{containerLocations: l, p: p, seen: map[client.DIDName]bool{top: true}, containers: []client.DIDName{top}, rses: map[string]*containerReplica{}}
	for err == nil && len(c.containers) > 0 {
		next := c.containers[len(c.containers)-1]
		c.containers = c.containers[:len(c.containers)-1]
		err = c.listChildren(next)
	}
	if err == nil {
		err = c.addCopies()
	}
	for _, rse := range c.rses {
		l.RSEs = append(l.RSEs, *rse)
	}
	return err
}

// listChildren passes each child of a container to addChild.
func (c *locationCount) listChildren(container client.DIDName) error {
	for after := ""; ; {
		query := url.Values{"page_size": {"1000"}}
		if after != "" {
			query.Set("after", after)
		}
		children, next, err := readList[didLine](c.p.quiet(), apiPath("dids", container.Scope, container.Name, "dids"), query)
		if err != nil {
			return err
		}
		after = next
		for _, child := range children {
			if err := c.addChild(child); err != nil {
				return err
			}
		}
		if after == "" {
			return nil
		}
	}
}

// addChild queues a child container or dataset, unless it was seen before. When a full batch of datasets is
// queued, it reads their replicas and adds them to the totals.
func (c *locationCount) addChild(child didLine) error {
	name := client.DIDName{Scope: child.Scope, Name: child.Name}
	if c.seen[name] {
		return nil
	}
	c.seen[name] = true
	if child.Is() == "container" {
		c.containers = append(c.containers, name)
		return nil
	}
	if c.datasets = append(c.datasets, child); len(c.datasets) < locationBatch {
		return nil
	}
	return c.addCopies()
}

// addCopies reads the replicas of the queued datasets, and adds them to the totals.
func (c *locationCount) addCopies() error {
	if len(c.datasets) == 0 {
		return nil
	}
	names, at := make([]client.DIDName, len(c.datasets)), map[client.DIDName]*didLine{}
	for i := range c.datasets {
		names[i] = client.DIDName{Scope: c.datasets[i].Scope, Name: c.datasets[i].Name}
		at[names[i]] = &c.datasets[i]
	}
	copies, err := client.Collect(c.p.quietAPI().DatasetReplicas(c.p.ctx(), names))
	if err != nil {
		return err
	}
	for _, r := range copies {
		if dataset := at[client.DIDName{Scope: r.Scope, Name: r.Name}]; dataset != nil {
			dataset.Length, dataset.Bytes = new(int64(r.Files)), new(int64(r.Bytes))
		}
		c.addCopy(r)
	}
	c.p.addTotals(c.datasets) // sizes come with a dataset's replicas, so look them up for datasets that have none
	for _, d := range c.datasets {
		c.Datasets++
		if d.Length != nil && d.Bytes != nil {
			c.Files, c.Bytes = c.Files+*d.Length, c.Bytes+*d.Bytes
		}
	}
	c.datasets = c.datasets[:0]
	return nil
}

// addCopy adds a dataset replica to the totals of its RSE.
func (c *locationCount) addCopy(r client.DatasetReplica) {
	at := c.rses[r.RSE]
	if at == nil {
		at = &containerReplica{RSE: r.RSE}
		c.rses[r.RSE] = at
	}
	at.Files, at.Bytes = at.Files+int64(r.AvailableFiles), at.Bytes+int64(r.AvailableBytes)
	if r.AvailableFiles == r.Files {
		at.Complete++
	}
}
