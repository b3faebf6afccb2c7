package plain

import (
	"os"
	"testing"
)

func TestExample(t *testing.T) {
	os.Remove("a")
	os.Setenv("A", "b")  // want usetesting
	os.MkdirTemp("", "") // want usetesting
	onlyForTests()
	helper(t)
	unmarked(t)
}

func helper(test *testing.T) { test.Helper() } // want thelper

func unmarked(t *testing.T) { t.Log() }
