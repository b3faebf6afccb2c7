package cli

import (
	"io"

	"github.com/schollz/progressbar/v3"

	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// StartProgress returns functions that update and remove a progress bar. If w is not a terminal,
// show is nil and done does nothing.
func StartProgress(w io.Writer) (show func(stage string, part float64), done func()) {
	if !IsTerminal(w) {
		return nil, func() {}
	}
	return DrawProgressBar(w)
}

// DrawProgressBar draws a progress bar on the terminal w. show updates the bar, and done removes
// it.
func DrawProgressBar(w io.Writer) (show func(stage string, part float64), done func()) {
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
