package dump

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

// maxLine bounds the length of a line in bytes.
const maxLine = 4 << 20

// EachLine calls visit for each non-empty line, with its number, counted from 1. The line is valid
// until visit returns. Errors begin with name and the line number.
//
// EachLine does not visit a line during which reading fails. In a replica dump, it also refuses a last line that is
// cut off before the column with the replica's state. An older dump format lacks that column, so the truncated line
// would look valid.
func EachLine(name string, from io.Reader, visit func(number int, line []byte) error) error {
	lines := bufio.NewScanner(from)
	lines.Buffer(make([]byte, 64<<10), maxLine)
	hadState := false // whether the previous line had a state column
	lines.Split(func(data []byte, ended bool) (int, []byte, error) {
		advance, line, err := bufio.ScanLines(data, ended && lines.Err() == nil)
		if len(line) == 0 {
			return advance, line, err
		}
		count := bytes.Count(line, []byte{'\t'}) + 1
		hasState := count > columns || count == columns && line[len(line)-1] != '\t'
		if data[advance-1] != '\n' && hadState && !hasState && count >= oldColumns {
			return 0, nil, errors.New("the dump breaks off in this line: copy it again, or end it with a line break if it is complete")
		}
		hadState = hasState
		return advance, line, err
	})
	number := 1
	for ; lines.Scan(); number++ {
		if len(lines.Bytes()) == 0 {
			continue
		}
		if err := visit(number, lines.Bytes()); err != nil {
			return fmt.Errorf("%s:%d: %w", name, number, err)
		}
	}
	err := lines.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		err = fmt.Errorf("the line is longer than %d bytes", maxLine)
	}
	if err != nil {
		return fmt.Errorf("%s:%d: %w", name, number, err)
	}
	return nil
}
