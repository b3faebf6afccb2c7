package reports

import (
	"encoding/json"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// lastDay counts the files and bytes that movers have transferred in the last 24 hours, and their failures.
type lastDay struct {
	Files    uint64            `json:"files"`
	Bytes    uint64            `json:"bytes"`
	Failures map[string]uint64 `json:"failures"`
}

func newLastDay(d *transfer.Day) lastDay {
	day := lastDay{d.Copied.Files, d.Copied.Bytes, map[string]uint64{}}
	for cause, n := range d.Failed {
		if n > 0 {
			day.Failures[command.FailureCause(cause).String()] = n
		}
	}
	return day
}

// transfersLine is a line of the transfer report: the progress of the file transfers to one RSE.
type transfersLine struct {
	RSE     string `json:"rse"`
	Waiting uint64 `json:"waiting"`
	Running uint64 `json:"running"`
	Failed  uint64 `json:"failed"`
	// WaitingSince is the time since which the oldest copy has waited for a mover, or nil if none waits.
	WaitingSince *string `json:"waiting_since"`
	lastDay
}

// reportTransfers lists the RSEs that have pending copies, or had transfer attempts in the last day.
func reportTransfers(req *edge.Request) {
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		elements, err := selectedRSEs(req, v)
		if err != nil {
			return err
		}
		_, now, err := kv.Clock(v)
		if err != nil {
			return err
		}
		days := map[uint32]*transfer.Day{}
		for link, err := range transfer.LastDays(v, now) {
			if err != nil {
				return err
			}
			if day := days[link.Destination]; day != nil {
				day.Copied.Files, day.Copied.Bytes = day.Copied.Files+link.Copied.Files, day.Copied.Bytes+link.Copied.Bytes
				day.Failed.Add(&link.Failed)
				continue
			}
			days[link.Destination] = &link
		}
		for _, element := range elements {
			queue, err := transfer.LoadQueueState(v, element.ID, now)
			if err != nil {
				return err
			}
			day := days[element.ID]
			if day == nil {
				if queue.Counts == (transfer.Counts{}) {
					continue
				}
				day = &transfer.Day{}
			}
			answer := transfersLine{
				RSE: element.Name, Waiting: queue.Waiting, Running: queue.Leased, Failed: queue.Failed, lastDay: newLastDay(day),
			}
			if queue.ReadySince != 0 {
				answer.WaitingSince = new(rucio.FormatTime(queue.ReadySince))
			}
			b, err := json.Marshal(answer)
			if err != nil {
				return err
			}
			// Identify the line by the RSE's name for paging, because its counters may change between pages.
			if err := st.Item([]byte(element.Name), append(rucio.AppendSpaced(st.Open(), b), '\n')); err != nil {
				return err
			}
		}
		return nil
	})
}

type linkLine struct {
	Source      *string `json:"source"`
	Destination *string `json:"destination"`
	lastDay
}

// reportLinks lists the pairs of source and destination RSE that had successful or failed copies in the last day.
func reportLinks(req *edge.Request) {
	req.ReadLines(func(v state.View, line func(any) error) error {
		_, now, err := kv.Clock(v)
		if err != nil {
			return err
		}
		for link, err := range transfer.LastDays(v, now) {
			if err != nil {
				return err
			}
			answer := linkLine{lastDay: newLastDay(&link)}
			if answer.Source, _, err = rseAndSite(v, link.Source); err != nil {
				return err
			}
			if answer.Destination, _, err = rseAndSite(v, link.Destination); err != nil {
				return err
			}
			if err := line(answer); err != nil {
				return err
			}
		}
		return nil
	})
}
