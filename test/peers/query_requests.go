package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"

	"github.com/dapple-catalogue/dapple/client"
)

// countFileLines returns the number of lines with which the first node responds to a query for files.
func countFileLines(ctx context.Context, n *nodes, c *client.Client, query string) (int, error) {
	response, err := getFiles(ctx, n, c, query)
	if err != nil {
		return 0, err
	}
	var lines lineCounter
	_, err = io.Copy(&lines, response.Body)
	return int(lines), errors.Join(err, response.Body.Close())
}

func getFiles(ctx context.Context, n *nodes, c *client.Client, query string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, n.urls[0]+"/files/bench?"+query, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-Rucio-Auth-Token", c.Token())
	request.Header.Set("Accept-Encoding", "identity")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, errors.Join(errors.New(response.Status), response.Body.Close())
	}
	return response, nil
}

func countResultRows(ctx context.Context, conn *pgx.Conn, statement string) (lines int, err error) {
	rows, err := conn.Query(ctx, statement)
	if err != nil {
		return 0, err
	}
	for rows.Next() {
		lines++
	}
	return lines, rows.Err()
}

// lineCounter counts the lines that are written to it.
type lineCounter int

func (c *lineCounter) Write(b []byte) (int, error) {
	*c += lineCounter(bytes.Count(b, []byte{'\n'}))
	return len(b), nil
}
