package main

import (
	"fmt"
	"io"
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
	c.appendDetail(&b, "p99, ms", func(f figure) float64 { return f.p99 })
	c.appendDetail(&b, "processor time of all servers, ms per 1,000 requests", func(f figure) float64 { return f.processor })
	fmt.Fprintf(&b, "\n| the machine | |\n|---|---|\n")
	for _, f := range c.floors {
		fmt.Fprintf(&b, "| %s | %s |\n", f.name, spread(c.values(cell{workload: f.name})))
	}
	fmt.Fprintf(&b, "\nRounds: %d; medians (lowest to highest). A measurement: %s.\n", c.rounds, c.duration)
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

// appendDetail appends a table with a cost from the same runs. It leaves out figures of 0, which are unknown.
// A ratio is Dapple's cost divided by the other system's.
func (c *comparison) appendDetail(b *strings.Builder, title string, of func(figure) float64) {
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
				if value := of(f); value > 0 {
					values = append(values, value)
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

func ratio(mine, other []float64, less bool) string {
	if len(mine) == 0 || len(other) == 0 {
		return ""
	}
	a, b := middle(mine), middle(other)
	if less {
		a, b = b, a
	}
	return fmt.Sprintf("%.2f", a/b)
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
