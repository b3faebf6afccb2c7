package replicas

import (
	"iter"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// filesAtURLs is did.FilesAtPFNs for texts that may also be links. It looks an ordinary PFN up only once.
func filesAtURLs(v kv.View, rseName string, texts []string) iter.Seq2[did.PFNFile, error] {
	return kv.Rows(func(yield func(did.PFNFile) bool) error {
		out := linkedFiles{yield: yield, finder: sync.OnceValues(func() (*linkFinder, error) { return newLinkFinder(v, rseName) })}
		out.strayCheck = sync.OnceValues(func() (*strayCheck, error) { return newStrayCheck(v, len(texts)) })
		rest := texts
		for file, err := range did.FilesAtPFNs(v, rseName, texts) {
			if err != nil {
				return err
			}

			at := slices.Index(rest, file.PFN) // the files come in the order of the texts
			more, err := out.yieldUnmatched(rest[:at])
			if more {
				more, err = out.yieldMatched(file)
			}
			if !more {
				return err
			}
			rest = rest[at+1:]
		}

		_, err := out.yieldUnmatched(rest)
		return err
	})
}

// linkedFiles yields the files of links. Its methods return false if the list must end, also with an error.
type linkedFiles struct {
	yield      func(did.PFNFile) bool
	finder     func() (*linkFinder, error)
	strayCheck func() (*strayCheck, error)
}

// yieldMatched yields a file that did.PFNFinder has found.
func (l *linkedFiles) yieldMatched(file did.PFNFile) (more bool, err error) {
	check, err := l.strayCheck()
	if err != nil {
		return false, err
	}
	strays, err := check.strays(file.PFN, file.FullName)
	if err != nil {
		return false, err
	}
	if strays {
		return l.yieldUnmatched([]string{file.PFN})
	}

	if !mayBeMisread(file.PFN) {
		return l.yield(file), nil
	}

	finder, err := l.finder()
	if err != nil {
		return false, err
	}
	replica, err := finder.correct(file.PFN, file.FullName)
	if err != nil {
		return false, err
	}

	if replica != nil {
		file.FullName = replica.FullName
	}
	return l.yield(file), nil
}

// yieldUnmatched yields the file of each text that is a link. The texts must match no PFN, or stray.
func (l *linkedFiles) yieldUnmatched(texts []string) (more bool, err error) {
	for _, text := range texts {
		finder, err := l.finder()
		if err != nil {
			return false, err
		}
		if !mayBeLink(text, finder.placesOf(text)) {
			continue
		}

		replica, err := finder.find(text)
		if err != nil {
			return false, err
		}
		if replica != nil && !l.yield(did.PFNFile{PFN: text, FullName: replica.FullName}) {
			return false, nil
		}
	}
	return true, nil
}
