package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// checkSources refuses movers' transfer reports if one names a source that is not a valid RSE name. The RSE need
// not exist: it may be deleted while a mover still copies from it. Below feature level 9, nothing is checked.
func checkSources(v kv.View, reports []*command.JobReport) error {
	if level9, err := kv.Reached(v, kv.Level9); err != nil || !level9 {
		return err
	}
	for _, r := range reports {
		if r.Source == "" {
			continue
		}
		if err := names.Validate("source", r.Source); err != nil {
			return err
		}
	}
	return nil
}

// copyCounter adds the file transfers that movers report in one command to the traffic statistics. It counts
// nothing below feature level 9.
type copyCounter struct {
	tx      changes.Tx
	counted map[string]bool // the keys of the requests already counted, because a command may repeat a report
	traffic transfer.TrafficChanges
}

// countCopy adds a completed copy to the traffic statistics, once per request. source names the RSE that the mover
// copied from. An empty or unknown name counts as an unknown source.
func (c *copyCounter) countCopy(r *transfer.Request, source string) error {
	if counts, err := kv.Reached(c.tx, kv.Level9); err != nil || !counts {
		return err
	}
	key := string(transfer.Key(r.File, r.RSE))
	if c.counted[key] {
		return nil
	}
	if c.counted == nil {
		c.counted = map[string]bool{}
	}
	c.counted[key] = true
	file, err := did.MustLoad(c.tx, r.File)
	if err != nil {
		return err
	}
	var from uint32
	element, err := rse.GetShared(c.tx, source)
	switch {
	case err == nil:
		from = element.ID
	case command.CodeOf(err) != command.CodeRSENotFound:
		return err
	}
	c.traffic.Add(transfer.Link{Source: from, Destination: r.RSE}, file.Bytes)
	return nil
}

func (c *copyCounter) write(at kv.Stamp) error { return c.traffic.Write(c.tx, at) }
