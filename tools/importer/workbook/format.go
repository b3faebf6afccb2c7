package workbook

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// format describes how a cell's number format interprets a number: as a plain number, a date or a
// time.
type format struct {
	kind formatKind
	// width is the number of digits to which the format pads a number with leading zeros.
	width uint8
}

type formatKind uint8

const (
	plain formatKind = iota
	scientific
	date
	clock   // a time without a day
	elapsed // a duration, whose hours may exceed 24
)

// builtInFormat returns the predefined number format with the given id, which workbooks use without declaring it
// (ECMA-376, part 1, 18.8.30). The ids from 27 to 36 and from 50 are those of East Asian and Thai spreadsheets.
func builtInFormat(id string) format {
	switch id {
	case "11", "48":
		return format{kind: scientific}
	case "14", "15", "16", "17", "22", "27", "28", "29", "30", "31", "36", "50", "51", "52", "53", "54", "57", "58", "71", "72", "73", "74", "77", "81":
		return format{kind: date}
	case "18", "19", "20", "21", "32", "33", "34", "35", "45", "47", "55", "56", "75", "76", "78", "80":
		return format{kind: clock}
	case "46", "79":
		return format{kind: elapsed}
	}
	return format{}
}

var (
	// decoration matches the parts of a format code that do not describe the value: literals,
	// padding, colours, conditions and locales.
	decoration  = regexp.MustCompile(`"[^"]*"|[\\_*].|\[[^\]]*\]|general|standard`)
	elapsedUnit = regexp.MustCompile(`^\[(h+|m+|s+)\]$`)
	subsecond   = regexp.MustCompile(`(s\]?)[.,]0+`)
)

// parseFormat parses a spreadsheet's number format code, such as "0.00" or "yyyy-mm-dd". It reads only the section
// for positive numbers (ECMA-376, part 1, 18.8.31).
func parseFormat(code string) format {
	if code != "" && len(code) <= math.MaxUint8 && strings.Trim(code, "0") == "" {
		return format{width: uint8(len(code))}
	}
	code = decoration.ReplaceAllStringFunc(strings.ToLower(code), elapsedUnit.FindString)
	code, _, _ = strings.Cut(subsecond.ReplaceAllString(code, "$1"), ";")
	switch {
	case strings.Contains(code, "e+"), strings.Contains(code, "0e-"):
		return format{kind: scientific}
	case strings.ContainsAny(code, "0#?@"): // a number: letters beside digit placeholders are a unit (0.0 mm), not a date
		return format{}
	case strings.Contains(code, "["):
		return format{kind: elapsed}
	case strings.ContainsAny(code, "hs") && !strings.ContainsAny(code, "yd"):
		return format{kind: clock}
	case strings.ContainsAny(code, "ymd"):
		return format{kind: date}
	}
	return format{}
}

func (b *Book) readFormats(ctx context.Context, part string) error {
	// declared holds the workbook's custom number formats. The file lists them before the styles that use them.
	declared := map[string]format{}
	return b.walkPart(ctx, part, maxKept, visitor{start: func(parent string, e *xml.StartElement) error {
		switch id := attributeOf(e, "numFmtId"); {
		case parent == "numFmts":
			declared[id] = parseFormat(attributeOf(e, "formatCode"))
		case parent == "cellXfs" && e.Name.Local == "xf":
			f, found := declared[id]
			if !found {
				f = builtInFormat(id)
			}
			b.formats = append(b.formats, f)
		}
		return nil
	}})
}

// Day numbers of spreadsheet dates. All spreadsheets agree from firstDay to lastDay. Before that,
// Excel counts a 29 February 1900 and other programs do not.
const (
	firstDay = 61      // day number of 1 March 1900, from which all spreadsheets agree on dates
	lastDay  = 2958465 // day number of 31 December 9999, the last date of spreadsheets
	day1904  = 1462    // 1 January 1904, which is day 0 in workbooks from old Macs
)

// numberCell converts a number, given as the workbook stores it, to a cell. style is the index of the cell's
// style, whose number format says whether the number is a date or a time.
func (b *Book) numberCell(stored, style string) (Cell, error) {
	n, err := strconv.ParseFloat(stored, 64)
	// Format the number with the fewest digits: a workbook may store 0.1 as 0.10000000000000001.
	shortest, notFinite := json.Marshal(n)
	if err != nil || notFinite != nil {
		return invalidCell("%.40q is not a number", stored), nil
	}
	var f format
	if index, err := strconv.Atoi(style); err == nil && index >= 0 && index < len(b.formats) {
		f = b.formats[index]
	} else if style != "" && style != "0" {
		return Cell{}, fmt.Errorf("the workbook has no style with the number %.20q", style)
	}
	if f.kind >= date {
		return b.timeCell(n, f.kind), nil
	}
	text := string(shortest)
	// Keep the stored text of an integer, because it may have more digits than a float64 can hold.
	if strings.Trim(strings.TrimPrefix(stored, "-"), "0123456789") == "" {
		text = stored
	}
	if strings.Trim(text, "0123456789") == "" {
		text = strings.Repeat("0", max(0, int(f.width)-len(text))) + text
	}
	return Cell{Text: text, Kind: Number, Scientific: f.kind == scientific}, nil
}

// timeCell converts a number of days, in which spreadsheets store dates and times, to a cell with a date or a time
// in hours. It rounds to the millisecond, which is the precision of spreadsheets.
func (b *Book) timeCell(days float64, kind formatKind) Cell {
	const millisPerDay = 24 * 60 * 60 * 1000
	millis := int64(math.Round(days * millisPerDay))
	if math.Abs(days) <= lastDay && (kind == elapsed || kind == clock && days < firstDay) {
		sign := ""
		if millis < 0 {
			sign, millis = "-", -millis
		}
		return Cell{Text: fmt.Sprintf("%s%02d:%s", sign, millis/time.Hour.Milliseconds(), time.UnixMilli(millis).UTC().Format("04:05.999")), Kind: Time}
	}
	epoch := time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC)
	if b.from1904 {
		days, epoch = days+day1904, epoch.AddDate(0, 0, day1904)
	}
	if days < firstDay || days >= lastDay+1 {
		return invalidCell("the cell is formatted as a date, but has no day from March 1900 to 9999: change its format, or write the date as a text")
	}
	return dateCell(time.UnixMilli(epoch.UnixMilli() + millis))
}

func dateCell(at time.Time) Cell {
	return Cell{Text: strings.TrimSuffix(at.UTC().Format(time.DateTime+".999"), " 00:00:00"), Kind: Time}
}

// isoCell returns the cell of a date that is stored as in ISO 8601.
func isoCell(stored string) Cell {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05"} {
		if at, err := time.Parse(layout, stored); err == nil {
			return dateCell(at)
		}
	}
	return Cell{Text: stored, Kind: Time}
}
