package testcluster

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// ownPrograms are the packages whose tests drive a cluster with Dapple's commands, movers, console or Go client.
var ownPrograms = []string{"bench", "console", "copycmd", "goclient", "importer", "migration", "mover", "program", "storagecheck"}

// A client cannot know whether the catalogue already has other values for the keptKeys of a registration.
var (
	registrations = []string{"POST /replicas", "POST /dids", "POST /dids/attachments", "POST /dids/:scope/*name", "POST /dids/:scope/*name/dids"}
	keptKeys      = []string{"adler32", "md5", "sha256", "meta", "pfn", "state", "tombstone"}
)

// watchIgnoredKeys returns a logger that fails a test of ownPrograms if a node ignores a key of a body, or refuses a name.
func watchIgnoredKeys(t testing.TB, log *slog.Logger) *slog.Logger {
	if !slices.Contains(ownPrograms, testedPackage()) {
		return log
	}
	return slog.New(slog.NewMultiHandler(log.Handler(), ignoredKeys{t}))
}

func testedPackage() string {
	name, _, _ := strings.Cut(filepath.Base(os.Args[0]), ".")
	return name
}

type ignoredKeys struct{ t testing.TB }

func (ignoredKeys) Enabled(context.Context, slog.Level) bool { return true }
func (h ignoredKeys) WithAttrs([]slog.Attr) slog.Handler     { return h }
func (h ignoredKeys) WithGroup(string) slog.Handler          { return h }

func (h ignoredKeys) Handle(_ context.Context, r slog.Record) error {
	isRefusal := r.Message == "a request has an unknown name"
	if !isRefusal && r.Message != "keys of a body had no effect" {
		return nil
	}
	values := map[string]string{}
	for a := range r.Attrs {
		values[a.Key] = a.Value.String()
	}
	route := values["method"] + " " + values["route"]
	if route == "POST /import" {
		return nil // the body is the user's document
	}
	if isRefusal {
		h.t.Errorf("%s has refused an unknown parameter or key", route)
		return nil
	}

	for key := range strings.SplitSeq(values["keys"], ", ") {
		kept := slices.Contains(registrations, route) && slices.Contains(keptKeys, key)
		if !kept && !strings.HasPrefix(key, "_") { // a test sends such a key on purpose
			h.t.Errorf("%s has ignored the key %q", route, key)
		}
	}
	return nil
}
