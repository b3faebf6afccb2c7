package command

import (
	"errors"
	"fmt"
	"strings"
)

// maxMistakes is the maximum number of problems that the error for a refused import document lists.
const maxMistakes = 20

// Mistakes collects the reasons why parts of an import document are refused, so that the user can correct them
// all at once. The zero value is empty.
type Mistakes struct {
	code  Code
	texts []string
}

// Add records a refusal with its position in the document, and normally returns nil. It returns err itself
// if that is not a refusal, and the combined refusal once maxMistakes is reached. The caller must stop on
// any error.
func (m *Mistakes) Add(err error, place ...string) error {
	var refusal *Error
	// Return err unchanged if it is not a refusal, or if the list is full. In the latter case, err may be the
	// combined refusal that an earlier call returned, which must not be recorded again.
	if !errors.As(err, &refusal) || len(m.texts) == maxMistakes {
		return err
	}
	if len(m.texts) == 0 {
		m.code = refusal.Code
	}
	m.texts = append(m.texts, strings.Join(place, ".")+": "+refusal.Message)
	if len(m.texts) < maxMistakes {
		return nil
	}
	return m.Err()
}

// Any reports whether a problem with the import document has been recorded.
func (m *Mistakes) Any() bool { return len(m.texts) > 0 }

// Err returns one error that lists all recorded problems with the import document, with the error code of the
// first. It returns nil if there are none.
func (m *Mistakes) Err() error {
	switch n := len(m.texts); n {
	case 0:
		return nil
	case 1:
		return Errorf(m.code, "%s", m.texts[0])
	default:
		return Errorf(m.code, "%s: %s", numberOfMistakes(n), strings.Join(m.texts, "; "))
	}
}

func numberOfMistakes(n int) string {
	if n == maxMistakes {
		return fmt.Sprintf("the first %d mistakes", n)
	}
	return fmt.Sprintf("%d mistakes", n)
}
