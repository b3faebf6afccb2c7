package program

import (
	"io"
	"os"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"

	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// startProgress returns functions that update and remove a progress bar. If w is not a terminal,
// show is nil and done does nothing.
func startProgress(w io.Writer) (show func(stage string, part float64), done func()) {
	if !isTerminal(w) {
		return nil, func() {}
	}
	return drawProgressBar(w)
}

func isTerminal(w io.Writer) bool {
	f, ok := filetree.Unescaped(w).(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// drawProgressBar draws a progress bar on the terminal w. show updates the bar, and done removes
// it.
func drawProgressBar(w io.Writer) (show func(stage string, part float64), done func()) {
	const steps = 1000
	bar := progressbar.NewOptions(steps,
		progressbar.OptionSetWriter(filetree.Unescaped(w)),
		progressbar.OptionSetPredictTime(false), progressbar.OptionClearOnFinish(), progressbar.OptionSetWidth(30),
	)
	show = func(stage string, part float64) {
		bar.Describe(filetree.PrintableLine(stage))
		_ = bar.Set(int(part * (steps - 1))) // a bar that cannot be drawn is no reason to stop
	}
	return show, func() { _ = bar.Finish() }
}
