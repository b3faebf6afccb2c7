package program

import (
	"errors"
	"os"
	"reflect"
	"strings"

	"github.com/alecthomas/kong"
)

// An empty argument must never count as a missing one, which can select everything.
var errEmptyArgument = errors.New("the argument is empty: check the list or the variable that it comes from")

// tidyArguments lets every command take its arguments as xargs passes the lines of a saved list: with a byte order mark,
// a final carriage return, or empty lines between them.
func tidyArguments(k *kong.Kong) error {
	return kong.Visit(k.Model, func(visited kong.Visitable, next kong.Next) error {
		if command, isNode := visited.(*kong.Node); isNode {
			for i, argument := range command.Positional {
				argument.Mapper = tidyingMapper{argument.Mapper, i == len(command.Positional)-1}
			}
		}

		return next(nil)
	})
}

// tidyingMapper passes the tidied words of one positional argument to its own mapper.
type tidyingMapper struct {
	own kong.Mapper
	// isLast is set for a command's last argument. Only there can an empty word be dropped without moving another
	// word to the wrong argument.
	isLast bool
}

// Decode implements kong.Mapper.
func (m tidyingMapper) Decode(ctx *kong.DecodeContext, target reflect.Value) error {
	var words []string
	endsEmpty := false

	for ctx.Scan.Peek().IsValue() {
		word := tidyWord(ctx.Scan.Peek().String())
		endsEmpty = word == ""

		isComplete := len(words) > 0 && !ctx.Value.IsCumulative()
		mayDrop := endsEmpty && m.isLast
		if !mayDrop && (isComplete || endsEmpty) {
			break
		}

		ctx.Scan.Pop()
		if !mayDrop {
			words = append(words, word)
		}
	}

	// In a list such as did-then-folder, the last word is the destination, and no other word may take its place.
	lacksDestination := endsEmpty && strings.Contains(ctx.Value.Name, "-then-")
	if len(words) == 0 || lacksDestination {
		return errEmptyArgument
	}

	return m.own.Decode(ctx.WithScanner(kong.ScanAsType(kong.PositionalArgumentToken, words...)), target)
}

// tidyWord returns a word without the marks that an editor adds to a line, or "" if only spaces remain. No name in the
// catalogue has these marks, but the name of a local file can, and then stays as it is.
func tidyWord(word string) string {
	tidy := strings.TrimRight(strings.TrimPrefix(word, "\ufeff"), "\r")
	if strings.TrimSpace(tidy) == "" {
		tidy = ""
	}

	if tidy != word {
		if _, err := os.Lstat(word); err == nil {
			return word
		}
	}

	return tidy
}
