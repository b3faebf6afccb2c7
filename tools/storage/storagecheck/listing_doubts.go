package storagecheck

import "fmt"

// listingDoubts collects what a check has not understood in a listing file, in the order of the first lines.
type listingDoubts struct {
	all    []*listingDoubt
	byText map[string]*listingDoubt
}

type listingDoubt struct {
	text                       string
	firstLine, lastLine, lines int
}

func (d *listingDoubts) add(line int, text string) {
	if d.byText == nil {
		d.byText = map[string]*listingDoubt{}
	}
	if d.byText[text] == nil {
		d.byText[text] = &listingDoubt{text: text, firstLine: line}
		d.all = append(d.all, d.byText[text])
	}

	if doubt := d.byText[text]; doubt.lastLine != line { // a line of JSON can have many objects
		doubt.lastLine = line
		doubt.lines++
	}
}

// report calls warn once per cause. name is that of the listing.
func (d *listingDoubts) report(name string, warn func(string)) {
	for _, doubt := range d.all {
		text := fmt.Sprintf("%s:%d: %s", name, doubt.firstLine, doubt.text)
		if doubt.lines > 1 {
			text += fmt.Sprintf(" (%d lines)", doubt.lines)
		}
		warn(text)
	}
}
