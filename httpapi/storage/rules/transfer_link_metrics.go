package rules

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// showRequestMetrics serves GET /requests/metrics: each link's distance, and its copies in the last hour and
// the last six hours. The format "panda" is one object, with the links as keys.
func showRequestMetrics(req *edge.Request) {
	if req.Query("format") != "panda" {
		req.ReadLines(func(v state.View, line func(value any) error) error {
			return eachLink(req, v, func(l *linkMetrics) error { return line(l.toResponse()) })
		})
		return
	}
	if _, ok := req.Negotiate(edge.TypeJSON); !ok {
		return
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	st := req.StreamQuery(edge.TypeJSON, v, nil)
	st.Finish(writeLinks(req, v, st))
}

// writeLinks writes the metrics of all links as one JSON object with a key per link, which is Rucio's format "panda".
func writeLinks(req *edge.Request, v state.View, st *edge.Stream) error {
	if err := st.Put(append(st.Open(), '{')); err != nil {
		return err
	}
	n := 0
	err := eachLink(req, v, func(l *linkMetrics) error {
		answer, err := json.Marshal(l.toResponse())
		if err != nil {
			return err
		}
		b := rucio.AppendJSONString(rucio.AppendComma(st.Open(), n), l.source+":"+l.destination)
		n++
		return st.Put(rucio.AppendSpaced(append(b, ": "...), answer))
	})
	if err != nil {
		return err
	}
	return st.Put(append(st.Open(), '}'))
}

// linkMetrics holds the metrics of a link from one RSE to another, or of all links between two groups of RSEs.
type linkMetrics struct {
	source, destination string
	// distance is the shortest distance of the links, or nil if none is known.
	distance       *uint32
	hour, sixHours []transfer.ActivityLoad
}

// linkReader finds the transfer links (pairs of a source and a destination RSE) whose metrics a request asks for.
type linkReader struct {
	v state.View
	// source and destination are the ids of the RSEs at the two ends of the wanted links. 0 matches any RSE.
	source, destination uint32
	activity            string
	// group is the name of an RSE attribute, or "". If it is set, RSEs with the same value of that attribute form a
	// group, and the transfer metrics are summed per pair of source group and destination group.
	group string
}

// maxLinkGroups limits a response that groups RSEs by an attribute: it is the maximum number of pairs of a source
// group and a destination group. The transfer metrics of each pair are summed in memory.
const maxLinkGroups = 100_000

// eachLink calls yield with the metrics of each transfer link (source and destination RSE) that a request selects.
func eachLink(req *edge.Request, v state.View, yield func(l *linkMetrics) error) error {
	r := linkReader{v: v, activity: req.Query("activity"), group: req.Query("group_by_rse_attribute")}
	var err error
	if r.source, err = wantedRSE(v, req.Query("src_rse")); err != nil {
		return err
	}
	if r.destination, err = wantedRSE(v, req.Query("dst_rse")); err != nil {
		return err
	}
	if r.group == "" {
		return r.eachLink(yield)
	}
	groups := map[[2]string]*linkMetrics{}
	err = r.eachLink(func(l *linkMetrics) error {
		key := [2]string{l.source, l.destination}
		if sum, known := groups[key]; known {
			sum.add(l)
		} else if groups[key] = l; len(groups) > maxLinkGroups {
			return command.Errorf(command.CodeInvalidValue, "the RSEs have too many values of '%.64s' to group links by it: the limit is %d groups", r.group, maxLinkGroups)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range slices.SortedFunc(maps.Keys(groups), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		if err := yield(groups[key]); err != nil {
			return err
		}
	}
	return nil
}

// wantedRSE returns the id of the named RSE, or 0 if name is "".
func wantedRSE(v kv.View, name string) (uint32, error) {
	if name == "" {
		return 0, nil
	}
	element, err := rse.Get(v, name)
	if err != nil {
		return 0, err
	}
	return element.ID, nil
}

func (l *linkMetrics) add(other *linkMetrics) {
	l.hour, l.sixHours = transfer.AddLoads(l.hour, other.hour), transfer.AddLoads(l.sixHours, other.sixHours)
	if l.distance == nil || other.distance != nil && *other.distance < *l.distance {
		l.distance = other.distance
	}
}

// eachLink calls yield for each selected pair of source and destination RSE: first for the pairs with recent
// transfers, and then for the other pairs that have a configured distance.
func (r *linkReader) eachLink(yield func(l *linkMetrics) error) error {
	busy := map[transfer.Link]bool{}
	for load, err := range transfer.LinkLoads(r.v) {
		if err != nil {
			return err
		}
		if !r.wantsLink(load.Link) {
			continue
		}
		busy[load.Link] = true
		d, known, err := rse.GetDistance(r.v, load.Source, load.Destination)
		if err != nil {
			return err
		}
		l := &linkMetrics{hour: r.filterActivity(load.Hour), sixHours: r.filterActivity(load.SixHours)}
		if known {
			l.distance = &d.Distance
		}
		if err := r.yieldNamed(load.Link, l, yield); err != nil {
			return err
		}
	}
	for d, err := range rse.Distances(r.v, r.source) {
		if err != nil {
			return err
		}
		link := transfer.Link{Source: d.Source, Destination: d.Destination}
		if busy[link] || !r.wantsLink(link) {
			continue
		}
		if err := r.yieldNamed(link, &linkMetrics{distance: &d.Distance.Distance}, yield); err != nil {
			return err
		}
	}
	return nil
}

func (r *linkReader) wantsLink(link transfer.Link) bool {
	return (r.source == 0 || r.source == link.Source) && (r.destination == 0 || r.destination == link.Destination)
}

// filterActivity keeps only the transfer counts of the requested activity. If the request names none, it keeps all.
func (r *linkReader) filterActivity(loads []transfer.ActivityLoad) []transfer.ActivityLoad {
	if r.activity == "" {
		return loads
	}
	return slices.DeleteFunc(loads, func(l transfer.ActivityLoad) bool { return l.Activity != r.activity })
}

// yieldNamed sets the names of a link's RSEs, or of their groups, and calls yield.
func (r *linkReader) yieldNamed(link transfer.Link, l *linkMetrics, yield func(l *linkMetrics) error) (err error) {
	if l.source, err = r.nameOf(link.Source); err != nil {
		return err
	}
	if l.destination, err = r.nameOf(link.Destination); err != nil {
		return err
	}
	return yield(l)
}

func (r *linkReader) nameOf(id uint32) (string, error) {
	element, err := rse.SharedByID(r.v, id)
	if err != nil {
		return "", err
	}
	if r.group == "" {
		return element.Name, nil
	}
	value, _ := element.Attribute(r.group)
	return cmp.Or(value, "UNKNOWN"), nil
}

// toResponse returns the metrics under Rucio's keys. Like Rucio, it omits most zero values.
func (l *linkMetrics) toResponse() map[string]any {
	answer := map[string]any{"src_rse": l.source, "dst_rse": l.destination}
	if l.distance != nil {
		answer["distance"] = *l.distance
	}
	if len(l.sixHours) == 0 {
		return answer
	}
	files, bytes := map[string]any{}, map[string]any{}
	for _, span := range [...]struct {
		name  string
		loads []transfer.ActivityLoad
	}{{"1h", l.hour}, {"6h", l.sixHours}} {
		addActivityCounts(files, "done", span.name, span.loads, func(l *transfer.ActivityLoad) uint64 { return l.Done })
		addActivityCounts(files, "failed", span.name, span.loads, func(l *transfer.ActivityLoad) uint64 { return l.Failed })
		if !addActivityCounts(bytes, "done", span.name, span.loads, func(l *transfer.ActivityLoad) uint64 { return l.Bytes }) {
			bytes["done-total-"+span.name] = 0
		}
	}
	answer["files"], answer["bytes"] = files, bytes
	return answer
}

// addActivityCounts adds one metric to a response, for each activity and in total. It returns false if all values are zero.
func addActivityCounts(into map[string]any, what, span string, loads []transfer.ActivityLoad, of func(l *transfer.ActivityLoad) uint64) bool {
	total := uint64(0)
	for i := range loads {
		n := of(&loads[i])
		if n == 0 {
			continue
		}
		total += n
		activities, known := into[what].(map[string]map[string]uint64)
		if !known {
			activities = map[string]map[string]uint64{}
			into[what] = activities
		}
		if activities[loads[i].Activity] == nil {
			activities[loads[i].Activity] = map[string]uint64{}
		}
		activities[loads[i].Activity][span] = n
	}
	if total > 0 {
		into[what+"-total-"+span] = total
	}
	return total > 0
}
