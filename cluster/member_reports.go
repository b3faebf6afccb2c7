package cluster

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

// CollectReports asks all members at once for a report, and returns one result per member, by name. It needs no
// leader. It waits for the given time, which it extends for distant members. This node always reports.
func (m *Member) CollectReports(ctx context.Context, topic diagnosis.Topic, wait time.Duration) []diagnosis.Report {
	ids := []string{m.core.ServerID()}
	for _, server := range m.core.KnownServers() {
		if id := string(server.ID); id != ids[0] {
			ids = append(ids, id)
		}
	}

	reports := make([]diagnosis.Report, len(ids))
	var asking sync.WaitGroup
	for i, id := range ids {
		asking.Go(func() { reports[i] = m.askForReport(ctx, id, topic, wait) })
	}
	asking.Wait()

	slices.SortFunc(reports, func(a, b diagnosis.Report) int { return strings.Compare(a.Member, b.Member) })
	return reports
}

func (m *Member) askForReport(ctx context.Context, id string, topic diagnosis.Topic, wait time.Duration) diagnosis.Report {
	ctx, cancel := context.WithTimeout(ctx, wait+m.core.TimeFor(id, core.AskTime))
	defer cancel()

	var (
		code command.Code
		body []byte
		err  error
	)
	if id == m.core.ServerID() {
		code, body = m.handleReport(ctx, []byte(topic))
	} else {
		code, body, err = m.core.CallMember(ctx, id, core.MethodReport, []byte(topic))
	}

	report := diagnosis.Report{Member: core.NameOf(id)}
	switch {
	case err != nil:
		report.Missed = "it does not respond: " + err.Error()
	case code != command.CodeOK:
		report.Missed = "it cannot make the report: " + string(body)
	default:
		report.Body = body
	}
	return report
}

func (m *Member) handleReport(ctx context.Context, topic []byte) (command.Code, []byte) {
	if m.core.Config.Report == nil {
		return command.CodeUnsupportedOperation, []byte("it keeps no diagnostics")
	}
	body, err := m.core.Config.Report(ctx, diagnosis.Topic(topic))
	if err != nil {
		return command.CodeInternal, []byte(err.Error())
	}
	return command.CodeOK, body
}
