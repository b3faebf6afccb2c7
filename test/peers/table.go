package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/language"
	"golang.org/x/text/message"
)

const own = "dapple"

// writeTables prints what was measured as Markdown: figures with ratios, latencies, processor time, floors, and what went wrong.
func (c *comparison) writeTables(w io.Writer) error {
	var b strings.Builder
	c.appendFigures(&b)
	c.appendBehind(&b)
	c.appendDetail(&b, "p99, ms", func(f figure) float64 { return f.p99 })
	c.appendDetail(&b, "processor time of all servers, ms per 1,000 requests", func(f figure) float64 { return f.processor })
	if len(c.floors) > 0 {
		fmt.Fprintf(&b, "\n| the machine | |\n|---|---|\n")
	}
	for _, f := range c.floors {
		fmt.Fprintf(&b, "| %s | %s |\n", f.name, spread(c.values(cell{workload: f.name})))
	}
	fmt.Fprintf(&b, "\nRounds: %d; medians (lowest to highest). %s\n", c.rounds, c.method)
	for _, note := range c.notes {
		fmt.Fprintf(&b, "\n%s\n", note)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// appendFigures appends the table of figures. A ratio says how much better Dapple is.
func (c *comparison) appendFigures(b *strings.Builder) {
	others := c.others()
	columns := append([]string{"workload", own}, others...)
	for _, s := range others {
		columns = append(columns, own+" to "+s)
	}
	appendRow(b, columns)
	appendRow(b, slices.Repeat([]string{"---"}, len(columns)))
	for _, w := range c.workloads {
		mine := c.values(cell{w.name, own})
		row := []string{fmt.Sprintf("`%s`: %s, %s", w.name, w.title, w.metric.unit), spread(mine)}
		for _, s := range others {
			row = append(row, spread(c.values(cell{w.name, s})))
		}
		for _, s := range others {
			row = append(row, ratio(mine, c.values(cell{w.name, s}), w.metric.less))
		}
		appendRow(b, row)
	}
}

// appendBehind appends a table of the comparisons in which Dapple's median is the worse one.
func (c *comparison) appendBehind(b *strings.Builder) {
	var rows strings.Builder
	for _, w := range c.workloads {
		for _, s := range c.others() {
			mine, other := c.values(cell{w.name, own}), c.values(cell{w.name, s})
			if len(mine) == 0 || len(other) == 0 {
				continue
			}
			if factor(middle(mine), middle(other), w.metric.less) < 1 {
				appendRow(&rows, []string{"`" + w.name + "`", s, ratio(mine, other, w.metric.less)})
			}
		}
	}

	if rows.Len() > 0 {
		b.WriteString("\n| where Dapple is behind | system | factor |\n|---|---|---|\n" + rows.String())
	}
}

// appendDetail appends a table with a cost from the same runs. It leaves out figures of 0, which are unknown.
// A ratio is Dapple's cost divided by the other system's.
func (c *comparison) appendDetail(b *strings.Builder, title string, of func(figure) float64) {
	isKnown := func(f figure) bool { return of(f) > 0 }
	if !slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(c.figures))...), isKnown) {
		return
	}

	others := c.others()
	columns := append([]string{title, own}, others...)
	for _, s := range others {
		columns = append(columns, own+" / "+s)
	}
	b.WriteByte('\n')
	appendRow(b, columns)
	appendRow(b, slices.Repeat([]string{"---"}, len(columns)))
	for _, w := range c.workloads {
		costs := func(system string) (values []float64) {
			for _, f := range c.figures[cell{w.name, system}] {
				if isKnown(f) {
					values = append(values, of(f))
				}
			}
			return values
		}
		row := []string{"`" + w.name + "`", spread(costs(own))}
		for _, s := range others {
			row = append(row, spread(costs(s)))
		}
		for _, s := range others {
			row = append(row, ratio(costs(own), costs(s), false))
		}
		appendRow(b, row)
	}
}

// others returns the columns but Dapple's.
func (c *comparison) others() (names []string) {
	for _, s := range c.systems {
		if s.name != own {
			names = append(names, s.name)
		}
	}
	return names
}

func (c *comparison) values(at cell) (values []float64) {
	for _, f := range c.figures[at] {
		values = append(values, f.value)
	}
	return values
}

func appendRow(b *strings.Builder, cells []string) {
	fmt.Fprintf(b, "| %s |\n", strings.Join(cells, " | "))
}

// spread is the median with the lowest and the highest.
func spread(values []float64) string {
	switch len(values) {
	case 0:
		return ""
	case 1:
		return number(values[0])
	default:
		return fmt.Sprintf("%s (%s to %s)", number(middle(values)), number(slices.Min(values)), number(slices.Max(values)))
	}
}

// ratio is the factor between the medians. If both systems have completed all rounds, it adds the range of the rounds' factors.
func ratio(mine, other []float64, less bool) string {
	if len(mine) == 0 || len(other) == 0 {
		return ""
	}

	text := fmt.Sprintf("%.2f", factor(middle(mine), middle(other), less))
	if len(mine) == 1 || len(mine) != len(other) {
		return text
	}

	var factors []float64
	for round := range mine {
		factors = append(factors, factor(mine[round], other[round], less))
	}
	return fmt.Sprintf("%s (%.2f to %.2f)", text, slices.Min(factors), slices.Max(factors))
}

// factor says how many times as good mine is. less is set if a lower figure is better.
func factor(mine, other float64, less bool) float64 {
	if less {
		return other / mine
	}
	return mine / other
}

// middle returns the median.
func middle(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	half := len(sorted) / 2
	if len(sorted)%2 == 1 {
		return sorted[half]
	}
	return (sorted[half-1] + sorted[half]) / 2
}

// number is a figure for people: no more digits than it is worth.
func number(v float64) string {
	digits := 0
	switch {
	case v < 10:
		digits = 2
	case v < 100:
		digits = 1
	}
	return message.NewPrinter(language.English).Sprintf("%.*f", digits, v)
}
