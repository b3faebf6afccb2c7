package importer

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// objectList reads JSON objects that take several lines each, or that are in an array.
type objectList struct {
	parseOptions
	inArray bool
}

func (o objectList) eachObject(name string, from *bufio.Reader, visit func(entry) error) error {
	limited := &boundedReader{from: from, left: maxEntry}
	decoder := json.NewDecoder(limited)
	var err error
	if o.inArray {
		_, err = decoder.Token()
	}
	at := itemPosition{number: 1, object: true}
	for ; err == nil && (!o.inArray || decoder.More()); at.number++ {
		limited.left = maxEntry
		var text json.RawMessage
		if err = decoder.Decode(&text); err != nil {
			break
		}
		if err := visit(o.textEntry(at, text)); err != nil {
			return fmt.Errorf("%s: %w", at.formatIn(name), err)
		}
	}
	if err == nil {
		err = endArray(decoder)
	}

	endsAfterObject := errors.Is(err, io.EOF) && !o.inArray
	if err == nil || endsAfterObject {
		return nil
	}
	return fmt.Errorf("%s: %w", at.formatIn(name), err)
}

// endArray reads the closing bracket of a JSON array, and returns an error if more input follows.
func endArray(decoder *json.Decoder) error {
	if _, err := decoder.Token(); err != nil {
		return err
	}
	_, err := decoder.Token()
	if errors.Is(err, io.EOF) {
		return nil
	}
	return cmp.Or(err, errors.New("there is more after the array"))
}
