// Package nametext writes long names as HTML that styles can cut in the middle or break.
package nametext

import (
	"cmp"
	"html/template"
	"strings"
)

// nameEnd is the number of characters at the end of a long name that always stay visible.
const nameEnd = 20

// Shown writes the name of a DID so that styles can cut it in the middle. The scope appears once, even
// if the name begins with it. The search text is highlighted.
func Shown(scope, name string, searched ...string) template.HTML {
	prefix, rest := scope+":", name
	if scope == "" {
		prefix = ""
	} else if own, found := strings.CutPrefix(name, scope+"."); found {
		prefix, rest = scope+".", own
	}
	write := func(part string) template.HTML { return Mark(part, cmp.Or(searched...)) }
	text := []rune(rest)
	if len(text) <= nameEnd+8 {
		return "<i>" + escape(prefix) + "</i>" + write(rest)
	}
	head, end := string(text[:len(text)-nameEnd]), string(text[len(text)-nameEnd:])
	first, second := head, template.HTML("")
	if at := strings.LastIndexByte(strings.TrimRight(head, "."), '.'); at > 0 { // on a phone, the name has two lines
		if before := strings.LastIndexByte(head[:at], '.'); before > 0 {
			at = before
		}
		first, second = head[:at+1], "<span>"+write(head[at+1:])+"</span>"
	}
	return "<span><span><i>" + escape(prefix) + "</i>" + write(first) + "</span>" + second + "</span>" + write(end)
}

// Mark marks a word wherever it stands in a text; "" marks nothing.
func Mark(text, word string) template.HTML {
	if word == "" {
		return escape(text)
	}
	var b strings.Builder
	for i, part := range strings.Split(text, word) {
		if i > 0 {
			b.WriteString("<mark>" + string(escape(word)) + "</mark>")
		}
		b.WriteString(string(escape(part)))
	}
	return template.HTML(b.String())
}

// Tail writes the end of a long name, by which people tell them apart.
func Tail(name string) string {
	text := []rune(name)
	if len(text) <= nameEnd+1 {
		return name
	}
	return "…" + string(text[len(text)-nameEnd:])
}

// Cut writes a long text so that styles can cut it in the middle.
func Cut(text string) template.HTML {
	runes := []rune(text)
	if len(runes) <= nameEnd {
		return escape(text)
	}
	return "<span>" + escape(string(runes[:len(runes)-nameEnd])) + "</span>" + escape(string(runes[len(runes)-nameEnd:]))
}

// Breakable lets a long name break after its separators.
func Breakable(name string) template.HTML {
	return template.HTML(wordBreaks.Replace(string(escape(name))))
}

var wordBreaks = strings.NewReplacer(".", ".<wbr>", "_", "_<wbr>", "/", "/<wbr>")

func escape(text string) template.HTML { return template.HTML(template.HTMLEscapeString(text)) }
