package house

import (
	"regexp"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
)

// sentence is a sentence of a page, without markup. A star stands for code or an address.
type sentence struct {
	text string
	line int
}

var (
	markdownParser = parser.New(parser.WithExtensions(extension.NewGFMParser()))
	sentenceEnd    = regexp.MustCompile(`[.!?]["'’”)*]*\s+`)
	abbreviation   = regexp.MustCompile(`(?i)\b(e\.g|i\.e|vs|cf)$`)
	htmlMarkup     = regexp.MustCompile(`(?s)<!--.*?-->|<[^>]*>`)
)

// sentencesOf returns the sentences of all paragraphs, headings, items and cells of a Markdown page.
func sentencesOf(markdown string) (sentences []sentence) {
	source := []byte(markdown)

	var visit func(block ast.Node)
	visit = func(block ast.Node) {
		if prose := proseOf(block, source); prose != "" {
			line := 1 + strings.Count(markdown[:block.Pos()], "\n")
			sentences = append(sentences, splitSentences(prose, line)...)
			return
		}
		for child := block.FirstChild(); child != nil; child = child.NextSibling() {
			visit(child)
		}
	}
	visit(markdownParser.Parse(source))

	return sentences
}

// proseOf returns the text of a block. It is empty for code, and for a block of other blocks.
func proseOf(block ast.Node, source []byte) string {
	if html, isHTML := block.(*ast.HTMLBlock); isHTML {
		if html.HTMLBlockKind != ast.HTMLBlockKind6 && html.HTMLBlockKind != ast.HTMLBlockKind7 { // a comment, a script or code
			return ""
		}
		return htmlMarkup.ReplaceAllString(html.Value.Str(source), " ")
	}

	if _, hasText := block.FirstChild().(ast.InlineNode); !hasText {
		return ""
	}

	return inlineText(block, source)
}

func inlineText(parent ast.Node, source []byte) string {
	var prose strings.Builder
	for child := parent.FirstChild(); child != nil; child = child.NextSibling() {
		switch node := child.(type) {
		case *ast.CodeSpan, *ast.AutoLink:
			prose.WriteString("*")
		case *ast.Text:
			prose.WriteString(node.Value.Value(source))
			if node.SoftLineBreak() || node.HardLineBreak() {
				prose.WriteString("\n")
			}
		default:
			prose.WriteString(inlineText(child, source))
		}
	}

	return prose.String()
}

// splitSentences splits the text of a block that starts at a line.
func splitSentences(prose string, line int) (sentences []sentence) {
	add := func(words string) {
		sentences = append(sentences, sentence{strings.Join(strings.Fields(words), " "), line})
		line += strings.Count(words, "\n")
	}

	start := 0
	for _, end := range sentenceEnd.FindAllStringIndex(prose, -1) {
		if !abbreviation.MatchString(prose[max(start, end[0]-4):end[0]]) {
			add(prose[start:end[1]])
			start = end[1]
		}
	}
	add(prose[start:])

	return sentences
}
