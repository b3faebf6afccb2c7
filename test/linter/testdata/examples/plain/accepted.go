package plain

import (
	"fmt"
	"os"
	"time"
)

// Accepted has what the settings allow.
func Accepted(file *os.File) error {
	defer file.Close()
	fmt.Fprintln(file, time.Now())
	_ = os.Remove("a")

	err := file.Sync()
	if file.Name() != "" {
		err := file.Chdir()
		fmt.Println(err)
	}
	return err
}

// Lines has comments that cover one line, for the linters that they name.
func Lines() {
	os.Remove("a") //nolint:unparam,errcheck // a reason
	os.Remove("b") // want errcheck
	os.Remove("c") //nolint:unparam // want errcheck
}

// Whole has a comment that covers all of it.
//
//nolint:errcheck // a reason
func Whole() {
	os.Remove("a")
}

// Next is not covered.
func Next() {
	os.Remove("a") // want errcheck
}

func onlyForTests() {}
