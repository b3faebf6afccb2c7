package write

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// The body of a call that forwards commands is their count and the commands, encoded as in a log entry. The
// response has a byte and a result for each command, in order. The byte is wireApplied if the result comes from the
// state machine. It is wireFailed if the command failed without such a result, and the result then holds the
// error's code and message.
const (
	wireFailed  = 0
	wireApplied = 1
)

// EncodeCommands returns the body of a call that forwards commands to the leader.
func EncodeCommands(commands []command.Command) []byte { return appendCommands(nil, commands) }

func appendCommands(b []byte, commands []command.Command) []byte {
	size := binary.MaxVarintLen64
	for i := range commands {
		size += command.SizeOf(&commands[i])
	}
	b = binary.AppendUvarint(slices.Grow(b, size), uint64(len(commands)))
	for i := range commands {
		b = command.AppendCommand(b, &commands[i])
	}
	return b
}

// DecodeCommands decodes the result of EncodeCommands, or returns an error if it is malformed.
func DecodeCommands(b []byte) ([]command.Command, error) {
	count, b, err := parseCount(b)
	if err != nil {
		return nil, err
	}
	commands := make([]command.Command, 0, count)
	for range count {
		var c command.Command
		if c, b, err = command.ParseCommand(b); err != nil {
			return nil, err
		}
		commands = append(commands, c)
	}
	return commands, checkNoBytesLeft(b)
}

// Outcome is the outcome of one forwarded command.
type Outcome struct {
	Result command.Result
	err    *command.Error // set if the command failed without a result from the state machine
}

// EncodeOutcomes returns the response to a call that forwards commands.
func EncodeOutcomes(all []Outcome) []byte {
	b := binary.AppendUvarint(nil, uint64(len(all)))
	for _, o := range all {
		if o.err != nil {
			b = command.AppendResult(append(b, wireFailed), command.Result{Code: o.err.Code, Message: o.err.Error()})
			continue
		}
		b = command.AppendResult(append(b, wireApplied), o.Result)
	}
	return b
}

// decodeOutcomes decodes the result of EncodeOutcomes, or returns an error if it is malformed.
func decodeOutcomes(b []byte) ([]Outcome, error) {
	count, b, err := parseCount(b)
	if err != nil {
		return nil, err
	}
	all := make([]Outcome, 0, count)
	for range count {
		if len(b) == 0 {
			return nil, core.ErrWire
		}
		answered := b[0] == wireApplied
		var r command.Result
		if r, b, err = command.ParseResult(b[1:]); err != nil {
			return nil, err
		}
		o := Outcome{Result: r}
		if !answered {
			o = Outcome{err: &command.Error{Code: r.Code, Message: r.Message}}
		}
		all = append(all, o)
	}
	return all, checkNoBytesLeft(b)
}

// appendTexts appends the number of texts, and each text with its length.
func appendTexts(b []byte, texts []string) []byte {
	size := binary.MaxVarintLen32
	for _, text := range texts {
		size += binary.MaxVarintLen32 + len(text)
	}
	b = binary.AppendUvarint(slices.Grow(b, size), uint64(len(texts)))
	for _, text := range texts {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return b
}

// parseTexts reads the result of appendTexts from the start of b, and returns the remaining bytes too. An empty list
// is nil.
func parseTexts(b []byte) (texts []string, rest []byte, err error) {
	count, b, err := parseCount(b)
	if err != nil {
		return nil, nil, err
	}
	texts = slices.Grow(texts, count)
	for range count {
		var length int
		if length, b, err = parseCount(b); err != nil {
			return nil, nil, err
		}
		if length > len(b) {
			return nil, nil, core.ErrWire
		}
		texts, b = append(texts, string(b[:length])), b[length:]
	}
	return texts, b, nil
}

// parseCount reads a varint item count from the start of b, and returns it with the remaining bytes. Each item
// takes at least one byte, so a count above the length of b is an error.
func parseCount(b []byte) (int, []byte, error) {
	count, k := binary.Uvarint(b)
	if k <= 0 || count > uint64(len(b)) {
		return 0, nil, core.ErrWire
	}
	return int(count), b[k:], nil
}

func checkNoBytesLeft(b []byte) error {
	if len(b) != 0 {
		return fmt.Errorf("%w: %d bytes too many", core.ErrWire, len(b))
	}
	return nil
}
