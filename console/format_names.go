package console

import (
	"cmp"
	"html/template"
	"strings"
)

// nameEnd is the number of characters at the end of a long name that always stay visible. Pages show long names as
// HTML that CSS can shorten in the middle or wrap.
const nameEnd = 20

// shownName returns the name of a DID as HTML that CSS can shorten in the middle. The scope appears once, even if the
// name begins with it. The text searched, if given, is highlighted.
func shownName(scope, name string, searched ...string) template.HTML {
	prefix, rest := scope+":", name
	if scope == "" {
		prefix = ""
	} else if own, found := strings.CutPrefix(name, scope+"."); found {
		prefix, rest = scope+".", own
	}
	write := func(part string) template.HTML { return nameMark(part, cmp.Or(searched...)) }
	text := []rune(rest)
	if len(text) <= nameEnd+8 {
		return "<i>" + escapeHTML(prefix) + "</i>" + write(rest)
	}
	head, end := string(text[:len(text)-nameEnd]), string(text[len(text)-nameEnd:])
	first, second := head, template.HTML("")
	if at := strings.LastIndexByte(strings.TrimRight(head, "."), '.'); at > 0 { // split at a dot, where a narrow screen wraps the name
		if before := strings.LastIndexByte(head[:at], '.'); before > 0 {
			at = before
		}
		first, second = head[:at+1], "<span>"+write(head[at+1:])+"</span>"
	}
	return "<span><span><i>" + escapeHTML(prefix) + "</i>" + write(first) + "</span>" + second + "</span>" + write(end)
}

// nameMark returns text as HTML with every occurrence of word highlighted. An empty word highlights nothing.
func nameMark(text, word string) template.HTML {
	if word == "" {
		return escapeHTML(text)
	}
	var b strings.Builder
	for i, part := range strings.Split(text, word) {
		if i > 0 {
			b.WriteString("<mark>" + string(escapeHTML(word)) + "</mark>")
		}
		b.WriteString(string(escapeHTML(part)))
	}
	return template.HTML(b.String())
}

// nameTail shortens a long name to an ellipsis and its last characters, in which similar names usually differ.
func nameTail(name string) string {
	text := []rune(name)
	if len(text) <= nameEnd+1 {
		return name
	}
	return "…" + string(text[len(text)-nameEnd:])
}

// cutName returns a long text as HTML that CSS can shorten in the middle, while its end stays visible.
func cutName(text string) template.HTML {
	runes := []rune(text)
	if len(runes) <= nameEnd {
		return escapeHTML(text)
	}
	return "<span>" + escapeHTML(string(runes[:len(runes)-nameEnd])) + "</span>" + escapeHTML(string(runes[len(runes)-nameEnd:]))
}

// breakableName returns a name as HTML that the browser may wrap after each separator character.
func breakableName(name string) template.HTML {
	return template.HTML(wordBreaks.Replace(string(escapeHTML(name))))
}

var wordBreaks = strings.NewReplacer(".", ".<wbr>", "_", "_<wbr>", "/", "/<wbr>")

func escapeHTML(text string) template.HTML { return template.HTML(template.HTMLEscapeString(text)) }
