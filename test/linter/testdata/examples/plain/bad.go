// Package plain has an example of each linter's findings.
package plain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
)

// Errors has mistakes with errors.
func Errors(err error) error {
	os.Remove("a")             // want errcheck
	if err == os.ErrNotExist { // want errorlint
		return errors.New("It failed.") // want revive/error-strings staticcheck/ST1005 staticcheck/ST1005
	}
	if _, ok := err.(*os.PathError); ok { // want errorlint
		return io.EOF
	}
	return fmt.Errorf("a: %v", err) // want errorlint
}

func logf(format string, args ...any) { fmt.Printf(format, args...) }

// Vet has mistakes that vet finds.
func Vet(lock sync.Mutex, n int) int { // want govet/copylocks
	logf("%d", "a") // want govet/printf
	if n > 0 {
		n := 2 // want govet/shadow
		fmt.Println(n)
	}
	return n
}

// Static has mistakes that staticcheck finds, also by facts about other packages.
func Static(s string, ok bool) string {
	strings.ToUpper(s) // want staticcheck/SA4017
	if ok == true {    // want staticcheck/S1002
		return strings.Title(s) // want staticcheck/SA1019
	}
	return strings.Replace(s, "a", "b", -1) // want staticcheck/QF1004
}

// Values has needless work.
func Values(n int) int {
	m := 1     // want ineffassign
	m = int(n) // want unconvert
	return half(m, n)
}

func half(n, other int) int { // want unparam
	fmt.Println(n)
	return n / 2
}

func forgotten() {} // want unused

// Word is misspelt.
const Word = "recieve" // want misspell

// Mode is an octal number in the old form.
const Mode = 0644 // want gofumpt

// AtLimit has 20 paths.
func AtLimit(a []bool) bool {
	return a[0] || a[1] || a[2] || a[3] || a[4] || a[5] || a[6] || a[7] || a[8] || a[9] ||
		a[10] || a[11] || a[12] || a[13] || a[14] || a[15] || a[16] || a[17] || a[18] || a[19]
}

// OverLimit has 21 paths.
func OverLimit(a []bool) bool { // want cyclop
	return a[0] || a[1] || a[2] || a[3] || a[4] || a[5] || a[6] || a[7] || a[8] || a[9] ||
		a[10] || a[11] || a[12] || a[13] || a[14] || a[15] || a[16] || a[17] || a[18] || a[19] || a[20]
}

type Thing struct{} // want revive/exported

// Url has the wrong case.
func (self Thing) Url() {} // want revive/var-naming revive/receiver-naming staticcheck/ST1006

// Order has its parameters and results in the wrong order.
func Order(n int, ctx context.Context) (error, int) { // want revive/context-as-argument revive/error-return staticcheck/ST1008
	len := n // want revive/redefines-builtin-id
	return ctx.Err(), len
}

// Flow has needless branches.
func Flow(all []int) {
	for _, n := range all {
		if n > 0 {
			continue
		} else { // want revive/superfluous-else
			fmt.Println(n)
		}
	}
	os.Exit(1) // want revive/unreachable-code
	fmt.Println()
}
