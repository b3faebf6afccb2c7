package main

import (
	"fmt"
	"strings"
)

// size is a number of bytes for people.
func size(n int64) string {
	switch {
	case n >= 10<<30:
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
	case n >= 10<<20:
		return fmt.Sprintf("%d MiB", n>>20)
	default:
		return fmt.Sprintf("%d KiB", n>>10)
	}
}

// memory is one line about the memory of nodes, the leader with a star.
func memory(nodes []nodeSample) string {
	var parts []string
	for _, n := range nodes {
		star := ""
		if n.Leader {
			star = "*"
		}
		parts = append(parts, fmt.Sprintf("%s%s %s (heap %s)", n.Node, star, size(n.RSS), size(n.Heap)))
	}
	return strings.Join(parts, ", ")
}

// String is the line of a step.
func (s step) String() string {
	n := s.Nodes[0]
	text := fmt.Sprintf("%10d replicas, %.0f/s, %.1f µs each; memory: %s; disk of %s: state %s, log %s",
		s.Replicas, s.Rate, s.CPU, memory(s.Nodes), n.Node, size(n.State), size(n.Log))
	if s.Probe != nil {
		text += "; " + s.Probe.String()
	}
	return text
}

// String is the line of the probe.
func (r probeReport) String() string {
	text := fmt.Sprintf("probe: %d writes, %s; %d took more than 100 ms; %d failed, %d missed",
		r.Count, r.latencies, r.Stalls, r.Failed, r.Missed)
	if r.Example != "" {
		text += "; one failure: " + r.Example
	}
	return text
}
