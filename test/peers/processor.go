package main

import (
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// ticksPerSecond is the unit of processor time in /proc on Linux.
const ticksPerSecond = 100

// meter measures the processor time of a system's servers during the measured part of a run.
// Its methods must not be called concurrently.
type meter struct {
	// used returns the servers' processor time so far.
	used        func() (time.Duration, error)
	first, last reading
	err         error
}

// reading is the processor time that the servers had used at a moment. The zero value is no reading.
type reading struct {
	at   time.Time
	used time.Duration
}

// progress follows the stages of a load. It starts the meter when the warm-up is over.
// If a workload has two runs, the meter starts again with the second. A nil meter does nothing.
func (m *meter) progress(stage string, _ float64) {
	switch {
	case m == nil:
	case stage != "run":
		m.first = reading{}
	case m.first.at.IsZero():
		m.start()
	}
}

func (m *meter) start() { m.first = m.read() }

// stop ends the measurement. Only the first call counts.
func (m *meter) stop() {
	if m.last.at.IsZero() {
		m.last = m.read()
	}
}

func (m *meter) read() reading {
	used, err := m.used()
	if err != nil {
		m.err = err
	}
	return reading{time.Now(), used}
}

// perThousand returns the milliseconds of processor time per 1,000 requests at a rate of requests per second.
// It returns 0 if the run ended before the meter started, or if the time could not be read.
func (m *meter) perThousand(rate float64) float64 {
	if m.err != nil || m.first.at.IsZero() || rate == 0 {
		return 0
	}
	cores := float64(m.last.used-m.first.used) / float64(m.last.at.Sub(m.first.at))
	return cores * 1000 * 1000 / rate
}

// processorTime returns the user and system time of the nodes and all their descendants, those that have ended included.
func (n *nodes) processorTime() (time.Duration, error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return 0, fmt.Errorf("read processor time: %w", err)
	}
	ticks, children := map[int]int{}, map[int][]int{}
	for _, p := range all {
		stat, err := p.Stat()
		if err != nil {
			continue // it has just ended
		}
		ticks[p.PID] = int(stat.UTime+stat.STime) + stat.CUTime + stat.CSTime
		children[stat.PPID] = append(children[stat.PPID], p.PID)
	}
	var pending []int
	for _, p := range n.processes {
		pending = append(pending, p.Process.Pid)
	}
	total := 0
	for len(pending) > 0 {
		total += ticks[pending[0]]
		pending = append(pending[1:], children[pending[0]]...)
	}
	return time.Duration(total) * time.Second / ticksPerSecond, nil
}
