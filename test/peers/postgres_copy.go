package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// copier sends new rows to PostgreSQL with COPY in the binary format. It encodes them itself, because the client shares
// the processors with the servers.
type copier struct {
	conn       *pgx.Conn
	names      naming
	rows, name []byte
	// meta has the JSON for the column meta of each row of a COPY. It is nil if the table has no such column.
	meta [][]byte
}

// copyRows commits count files of a series, with one replica each.
func (c *copier) copyRows(ctx context.Context, series, first, count int) error {
	const endOfRows, sizeBytes, jsonbVersion = 0xffff, 8, 1
	fields, columns := uint16(6), "scope, name, rse, bytes, adler32, state"
	if c.meta != nil {
		fields, columns = fields+1, columns+", meta"
	}
	c.rows = append(c.rows[:0], "PGCOPY\n\xff\r\n\x00"+"\x00\x00\x00\x00"+"\x00\x00\x00\x00"...) // signature, no flags, no extension
	for i := range count {
		c.name = c.names(c.name[:0], series, first+i)
		b := binary.BigEndian.AppendUint16(c.rows, fields)
		b = appendField(appendField(appendField(b, "bench"), c.name), "BENCH_0001")
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, sizeBytes), 1<<20)
		c.rows = appendField(appendField(b, "0cc737eb"), "A")
		if c.meta != nil {
			c.rows = append(append(binary.BigEndian.AppendUint32(c.rows, uint32(1+len(c.meta[i]))), jsonbVersion), c.meta[i]...)
		}
	}
	c.rows = binary.BigEndian.AppendUint16(c.rows, endOfRows)
	tag, err := c.conn.PgConn().CopyFrom(ctx, bytes.NewReader(c.rows), "COPY replicas ("+columns+") FROM STDIN (FORMAT binary)")
	if err != nil {
		return err
	}
	if tag.RowsAffected() != int64(count) {
		return fmt.Errorf("COPY stored %d of %d rows", tag.RowsAffected(), count)
	}
	return nil
}

func appendField[T string | []byte](b []byte, text T) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(text))), text...)
}

// registerRows is copyRows for a schema with checks, which COPY cannot make.
func (c *copier) registerRows(ctx context.Context, s schema, series, first, count int) error {
	files := fileColumns{meta: c.meta}
	for i := range count {
		c.name = c.names(c.name[:0], series, first+i)
		files.add(string(c.name), 1<<20, "0cc737eb")
	}
	return s.registerFiles(ctx, c.conn, "BENCH_0001", files)
}

// send commits one request of a bulk workload, in the fastest way that the schema allows.
func (c *copier) send(ctx context.Context, s schema, series, first int) error {
	if s.bare {
		return c.copyRows(ctx, series, first, bulkItems)
	}
	return c.registerRows(ctx, s, series, first, bulkItems)
}

// measureBulk runs register-bulk or one of its variants in a closed loop.
func measureBulk(ctx context.Context, n *nodes, s schema, w workload, d time.Duration) (httpload.Result, error) {
	if err := s.prepare(ctx, n.urls[0], false); err != nil {
		return httpload.Result{}, err
	}
	var copiers []*copier
	for range w.clients {
		conn, err := pgx.Connect(ctx, n.urls[0])
		if err != nil {
			return httpload.Result{}, err
		}
		defer func() { _ = conn.Close(ctx) }()
		copiers = append(copiers, &copier{conn: conn, names: w.names()})
	}
	if hasMetadata(w) && s.bare {
		if _, err := countRows(ctx, n.urls[0], "ALTER TABLE replicas ADD meta jsonb"); err != nil {
			return httpload.Result{}, err
		}
	}
	if hasMetadata(w) {
		for series, c := range copiers {
			c.meta = metadataObjects(w, series)
		}
	}
	from := time.Now().Add(warmup)
	to, latencies := from.Add(d), make([][]time.Duration, w.clients)
	group, ctx := errgroup.WithContext(ctx)
	for client, c := range copiers {
		group.Go(func() error {
			for first := 0; time.Now().Before(to); first += bulkItems {
				began := time.Now()
				if err := c.send(ctx, s, client+1, first); err != nil {
					return err
				}
				if end := time.Now(); end.After(from) && end.Before(to) {
					latencies[client] = append(latencies[client], end.Sub(began))
				}
			}
			return nil
		})
	}
	_ = timing.Sleep(ctx, time.Until(from)) // if ctx ends, Wait reports why
	w.meter.start()
	_ = timing.Sleep(ctx, time.Until(to))
	w.meter.stop()
	err := group.Wait()
	return summarize(slices.Concat(latencies...), bulkItems, d), err
}
