package dump

import (
	"bytes"
	"errors"
	"io"
	"time"

	"github.com/parquet-go/parquet-go"
)

// parquetRow is the row of a replica in a Parquet file. The columns have the names of Rucio's data
// model.
type parquetRow struct {
	RSE      string    `parquet:"rse,dict"`
	Scope    string    `parquet:"scope,dict"`
	Name     string    `parquet:"name"`
	Checksum string    `parquet:"checksum"`
	Size     int64     `parquet:"size"`
	Created  time.Time `parquet:"creation_date,timestamp"`
	Path     string    `parquet:"path"`
	Updated  time.Time `parquet:"update_date,timestamp"`
	State    string    `parquet:"state,dict"`
}

// parquetRows is the number of rows that are written together. They are in memory until then.
const parquetRows = 100_000

// parquetWriter makes a Parquet file of the lines of a replica dump.
type parquetWriter struct {
	rows  *parquet.GenericWriter[parquetRow]
	count int
	part  []byte // the start of a dump line whose end has not been passed to Write yet
}

func newParquetWriter(to io.Writer) *parquetWriter {
	return &parquetWriter{rows: parquet.NewGenericWriter[parquetRow](to, parquet.Compression(&parquet.Zstd))}
}

func (w *parquetWriter) Write(b []byte) (int, error) {
	for rest := b; ; {
		line, after, whole := bytes.Cut(rest, []byte{'\n'})
		w.part = append(w.part, line...)
		if !whole {
			return len(b), nil
		}
		if err := w.writeRow(string(w.part)); err != nil {
			return len(b) - len(after), err
		}
		w.part, rest = w.part[:0], after
	}
}

func (w *parquetWriter) writeRow(text string) error {
	r, err := ParseReplica(text)
	if err != nil {
		return err
	}
	created, err := time.Parse(TimeLayout, r.Created)
	if err != nil {
		return err
	}
	updated, err := time.Parse(TimeLayout, r.Updated)
	if err != nil {
		return err
	}
	row := parquetRow{r.RSE, r.Scope, r.Name, r.Checksum, int64(r.Bytes), created, r.Path, updated, r.State}
	if _, err := w.rows.Write([]parquetRow{row}); err != nil {
		return err
	}
	if w.count++; w.count%parquetRows == 0 {
		return w.rows.Flush()
	}
	return nil
}

func (w *parquetWriter) Close() error {
	if len(w.part) > 0 {
		return errors.Join(io.ErrUnexpectedEOF, w.rows.Close())
	}
	return w.rows.Close()
}
