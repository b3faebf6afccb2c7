package client

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func page(kind, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", kind)
		_, _ = io.WriteString(w, body)
	}
}

func TestPageOfAnotherServerIsNoSuccessfulWrite(t *testing.T) {
	write := func(answer http.HandlerFunc) error {
		url, _ := newNode(t, answer)
		return newClient(t, Config{URLs: []string{url}, Token: "t", Attempts: 2}).AddScope(t.Context(), "joe", "s")
	}
	for _, kind := range []string{"text/html", "text/plain", "application/json"} {
		for _, body := range []string{
			"<!DOCTYPE html><title>Maintenance</title>", "\ufeff\r\n <HTML>", "<h1>Back soon</h1>", "<!-- down -->\n<p>", "Back soon.<br>",
			`<?xml version="1.0"?><html/>`, "\xff\xfe<\x00p\x00>\x00", "\nWarning: no key \"a\" in [b]\n<html>",
		} {
			err := write(page(kind, body))
			requireUnknown(t, err)
			require.ErrorContains(t, err, "HTML page")
		}
		// Rucio labels most of these as HTML, and a proxy may remove a node's headers.
		for _, body := range []string{"", "Created", "OK", "4f1c09d2", `["4f1c09d2"]`, ` {"title": "<html>"}`, `"<b>"`, "null", "1 < 2"} {
			require.NoError(t, write(page(kind, body)), body)
		}
	}
	require.NoError(t, write(withHeader("X-Dapple-Node", "n1", page("text/html", "<p>"))))
}

func TestWriteIsRepeatedAfterAPage(t *testing.T) {
	maintenance := func(w http.ResponseWriter, r *http.Request) {
		w.Header().Del("X-Dapple-Node")
		page("text/html", "<html>")(w, r)
	}
	write := func(later http.HandlerFunc) error {
		return newClient(t, Config{URLs: []string{inTurn(t, maintenance, later)}, User: "joe"}).AddScope(t.Context(), "joe", "s")
	}
	require.NoError(t, write(page("text/html", "Created")))
	requireUnknown(t, write(refuse(409, "Duplicate")))
}
