package program

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func numberedFiles(count int) map[string]string {
	files := map[string]string{}
	for i := range count {
		files[fmt.Sprint("f", i)] = fmt.Sprint("content ", i)
	}
	return files
}

func TestPutAsksOnceForTheTrashOfStoredFiles(t *testing.T) {
	testrun.Slow(t)
	var questions atomic.Int64
	_, proxy := newProxy(t, func(r *http.Request) {
		if strings.TrimSuffix(r.URL.Path, "/") == "/trash" {
			questions.Add(1)
		}
	})

	files := numberedFiles(30)
	l := newLaboratoryAt(t, []string{proxy}, files)
	l.prints("rse add DISK disk")
	l.write("disk/lab", files)

	l.prints("put data/ lab:all")
	assert.Equal(t, len(files), len(l.disk("disk")), "the files were at their paths already")
	assert.EqualValues(t, 1, questions.Load())
}
