package localcopies

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// leaseDuration is the time for which this command leases a job. It is short,
// so that a command that is killed and run again soon gets its copies back.
const leaseDuration = 15 * time.Second

// host describes the folders and RSEs that this command can use on this host.
type host struct {
	places map[string]*locations.Place
	// named are the local folders that the user has given to this or an earlier command. usable are the folders of
	// RSEs that lie within those and are mounted.
	named, usable []string
	// away holds, by RSE name, why the RSE's storage is unusable, as when its disk is unmounted. It covers RSEs in
	// the user's local folders, and RSEs on servers to which the awaited rules copy.
	away map[string]error
	// own are the destination RSEs to which this command copies files itself, instead of waiting for a mover.
	// denied are those for which the catalogue has refused the command's account permission to do so.
	own, denied []string
	// failed are the first files whose copies have failed in the last call of makeOwnCopies.
	failed []client.DIDName
}

// surveyFolders finds out which of the RSEs within the user's local folders can be used. If a folder has been
// unmounted or mounted again, it records that in the catalogue.
func (w *waiter) surveyFolders(ctx context.Context) (err error) {
	if w.named, err = locations.Named(w.Client); err != nil {
		return err
	}
	for _, folder := range w.Folders {
		resolved, err := locations.Canonical(folder)
		if err != nil {
			return fmt.Errorf("--folder: %w", err)
		}
		w.named = append(w.named, resolved)
	}
	all, err := locations.All(ctx, w.Client)
	if err != nil {
		return err
	}
	w.places, w.away = map[string]*locations.Place{}, map[string]error{}
	for i := range all {
		p := &all[i]
		if w.places[p.Name] = p; !w.isNamed(p) {
			continue
		}
		if err := p.CheckMounted(ctx, w.Client); err != nil {
			w.away[p.Name] = err
		} else {
			w.usable = append(w.usable, p.Folder)
		}
	}
	return w.findOwnRSEs(ctx)
}

func (h *host) isNamed(p *locations.Place) bool { return p.IsWithin(h.named) }

// findOwnRSEs finds the destination RSEs of the awaited rules that are in usable local folders, and adds them to
// w.own. For a destination on a server whose storage was recorded as unmounted, it checks whether that is still so.
func (w *waiter) findOwnRSEs(ctx context.Context) error {
	storages, err := w.Client.MarkedStorages(ctx)
	if err != nil {
		return err
	}
	for _, r := range w.rules {
		for rse, err := range w.Client.ListRSEs(ctx, r.RSEExpression) {
			if err != nil && !errors.Is(err, client.ErrNoRSE) {
				return err
			}
			switch p := w.places[rse.RSE]; {
			case p == nil || slices.Contains(w.own, p.Name) || w.away[p.Name] != nil:
			case slices.Contains(w.usable, p.Folder):
				w.own = append(w.own, p.Name)
			case p.Folder == "" && slices.ContainsFunc(storages, func(s client.MarkedStorage) bool { return s.RSE == p.Name && s.Away }):
				if err := locations.CheckNotAway(ctx, w.Client, p.Name, locations.Servers{Web: w.Web, Hosts: w.Hosts}); err != nil {
					w.away[p.Name] = err
				}
			}
		}
	}
	return nil
}

// makeOwnCopies runs a mover once to copy files to the RSEs in this host's local folders (w.own). It returns the
// cause of the first copy that fails, or "".
func (w *waiter) makeOwnCopies(ctx context.Context) (failure string, err error) {
	if len(w.own) == 0 {
		return "", nil
	}
	log := &failureLog{print: func(text string) { w.line.Println(w.Err, text) }}
	m, err := mover.New(mover.Config{
		Client: w.Client, Copy: true, Once: true, Lease: leaseDuration, RSEExpression: strings.Join(w.own, "|"),
		Folders: w.usable, OnlyToFolders: true, CheckMD5: true, Resumable: true, Hosts: w.Hosts, Web: w.Web, Logger: slog.New(log),
	})
	if err != nil {
		return "", err
	}
	now := *w.status.Load()
	now.copying = m
	w.status.Store(&now)
	if err = m.Run(ctx); errors.Is(err, client.ErrDenied) {
		w.own, w.denied, err = nil, w.own, nil
	}
	w.failed = log.files
	return log.first, errors.Join(err, ctx.Err())
}

// hasOwnFailures reports whether a file that this command has failed to copy belongs to a rule that the user is
// waiting for. The command's built-in mover also makes copies for other rules.
func (w *waiter) hasOwnFailures(ctx context.Context) bool {
	for _, file := range w.failed {
		for r, err := range w.Client.RulesKeeping(ctx, file) {
			if err != nil || slices.Contains(w.ids, r.ID) {
				return true
			}
		}
	}
	return len(w.failed) == shownFailures
}

// shownFailures is the maximum number of failed copies printed per round.
const shownFailures = 20

// failureLog is a slog.Handler that prints the warnings of a mover for people.
type failureLog struct {
	print func(string)
	attrs []slog.Attr
	// top is the handler from which WithAttrs derived this one, or nil. Only the root handler uses the fields
	// below.
	top *failureLog

	mu    sync.Mutex
	first string
	files []client.DIDName
}

func (f *failureLog) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

func (f *failureLog) WithGroup(string) slog.Handler { return f }

func (f *failureLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &failureLog{attrs: slices.Concat(f.attrs, attrs), top: f.findRoot()}
}

// findRoot returns the handler from which this one was derived, which collects the failures.
func (f *failureLog) findRoot() *failureLog {
	if f.top != nil {
		return f.top
	}
	return f
}

func (f *failureLog) Handle(_ context.Context, r slog.Record) error {
	values := map[string]string{}
	r.AddAttrs(f.attrs...)
	r.Attrs(func(a slog.Attr) bool {
		values[a.Key] = filetree.Printable(strings.ReplaceAll(a.Value.String(), "\n", "; "))
		return true
	})
	top := f.findRoot()
	top.mu.Lock()
	defer top.mu.Unlock()
	if len(top.files) == shownFailures {
		return nil
	}
	text := r.Message
	if values["file"] != "" {
		text += ": " + values["file"] + " at " + values["rse"]
	}
	top.print(text + ": " + values["error"])
	if scope, name, _ := strings.Cut(values["file"], ":"); values["outcome"] == client.JobFailed {
		if top.files = append(top.files, client.DIDName{Scope: scope, Name: name}); top.first == "" {
			top.first = "the copy of " + values["file"] + " to " + values["rse"] + " has failed: " + values["error"]
		}
	}
	return nil
}
