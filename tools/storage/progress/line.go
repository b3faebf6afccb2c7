// Package progress shows a status line for a long-running command.
package progress

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/dapple-catalogue/dapple/internal/filetree"
)

const (
	redrawInterval = 250 * time.Millisecond // time between updates on a terminal
	logInterval    = 10 * time.Second       // time between progress lines if the output is not a terminal
	eraseLine      = "\r\x1b[K"
)

// Line is a status line. It is safe for concurrent use.
type Line struct {
	w     io.Writer
	width int // 0 unless w is a terminal
	stop  func()

	mu    sync.Mutex
	drawn bool
}

// Show keeps a line up to date on a terminal. On other output, it prints a new line every ten
// seconds. It calls text from another goroutine.
func Show(w io.Writer, text func() string) *Line {
	if f, is := filetree.Unescaped(w).(*os.File); is && os.Getenv("TERM") != "dumb" {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return startLine(f, max(width, 40), time.Tick(redrawInterval), text)
		}
	}
	return startLine(w, 0, time.Tick(logInterval), text)
}

func startLine(w io.Writer, width int, ticks <-chan time.Time, text func() string) *Line {
	l, stopped := &Line{w: w, width: width}, make(chan struct{})
	var drawing sync.WaitGroup
	drawing.Go(func() {
		for {
			select {
			case <-stopped:
				return
			case <-ticks:
				l.draw(text())
			}
		}
	})
	l.stop = sync.OnceFunc(func() { close(stopped); drawing.Wait() })
	return l
}

func (l *Line) draw(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.width == 0 {
		fmt.Fprintln(l.w, text)
		return
	}
	runes := []rune(filetree.PrintableLine(text)) // truncate to the terminal's width: a wrapped line cannot be erased
	fmt.Fprint(l.w, eraseLine+string(runes[:min(len(runes), l.width-1)]))
	l.drawn = true
}

// Println prints a line above the status line.
func (l *Line) Println(to io.Writer, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clear()
	fmt.Fprintln(to, text)
}

// Stop removes the status line. It may be called again.
func (l *Line) Stop() {
	l.stop()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clear()
}

func (l *Line) clear() {
	if l.drawn {
		fmt.Fprint(l.w, eraseLine)
		l.drawn = false
	}
}
